/* SPDX-License-Identifier: MIT
 *
 * plot.c - cumulative distributions as SVG; see plot.h.
 */
#include "cmd/raftlab/figure16/plot.h"

#include <math.h>
#include <stdio.h>

#include "cmd/raftlab/figure16/trial.h"

/* The size of the area inside a graph's axes, in pixels. */
static const int WIDTH = 560, HEIGHT = 220;

struct graph {
    const char *title;
    int top;
    bool is_logarithmic;
    int min_ms, max_ms;
    int ticks_ms[7];
};

static const struct graph top_graph = {
    .title = "Randomness ends split votes (logarithmic time axis)",
    .top = 40,
    .is_logarithmic = true,
    .min_ms = 70,
    .max_ms = GIVE_UP / MS,
    .ticks_ms = {100, 300, 1000, 3000, 10000, 30000, GIVE_UP / MS}};

static const struct graph bottom_graph = {
    .title = "Shorter timeouts help until they approach a round trip",
    .top = 360,
    .max_ms = 600,
    .ticks_ms = {0, 100, 200, 300, 400, 500, 600}};

static double x_of(const struct graph *graph, double ms)
{
    const double min = graph->min_ms, max = graph->max_ms;

    return WIDTH * (graph->is_logarithmic ? log(ms / min) / log(max / min)
                                          : (ms - min) / (max - min));
}

static void draw_axes(FILE *svg, const struct graph *graph)
{
    for (int percent = 0; percent <= 100; percent += 25) {
        const int y = HEIGHT - HEIGHT * percent / 100;

        fprintf(svg,
                "<path d='M0 %dh%d' stroke='#ddd'/>"
                "<text x='-8' y='%d' text-anchor='end'>%d%%</text>\n",
                y, WIDTH, y + 4, percent);
    }
    for (size_t i = 0; i < sizeof graph->ticks_ms / sizeof(int); i++) {
        const double x = x_of(graph, graph->ticks_ms[i]);

        fprintf(svg,
                "<path d='M%.1f 0v%d' stroke='#ddd'/>"
                "<text x='%.1f' y='%d'>%d</text>\n",
                x, HEIGHT, x, HEIGHT + 18, graph->ticks_ms[i]);
    }
    fprintf(svg, "<text x='%d' y='-16' font-weight='bold'>%s</text>\n",
            WIDTH / 2, graph->title);
    fprintf(svg, "<text x='%d' y='%d'>time since the crash (ms)</text>\n",
            WIDTH / 2, HEIGHT + 40);
    fprintf(svg,
            "<text transform='rotate(-90)' x='%d' y='-56'>"
            "trials with a new leader</text>\n",
            -HEIGHT / 2);
    fprintf(svg, "<text x='%d' y='10'>election timeout</text>\n", WIDTH + 85);
}

/* Draws a curve, and its line of the legend. If trials last beyond the axis,
 * the curve ends below 100%. */
static void draw_series(FILE *svg, const struct graph *graph,
                        const struct series *series, int number)
{
    static const char *const colors[] = {"#000",    "#d55e00", "#0072b2",
                                         "#009e73", "#cc79a7", "#e69f00"};
    static const char *const dashes[] = {"none", "8 3", "none", "3 2"};
    const int legend_y = 32 + 22 * number;

    fprintf(svg,
            "<path fill='none' stroke-width='2' stroke='%s' "
            "stroke-dasharray='%s' d='M%d %dh30M0 %d",
            colors[number % 6], dashes[number % 4], WIDTH + 24, legend_y,
            HEIGHT);
    for (int i = 0;
         i < series->trials && series->downtime[i] < graph->max_ms * MS; i++) {
        fprintf(svg, "H%.1fV%.1f",
                x_of(graph, (double)series->downtime[i] / (double)MS),
                HEIGHT - HEIGHT * (i + 1.0) / series->trials);
    }
    fprintf(svg,
            "H%d'/>\n<text x='%d' y='%d' text-anchor='start'>%d-%d ms</text>\n",
            WIDTH, WIDTH + 62, legend_y + 4, series->min_ms, series->max_ms);
}

/* Draws the series from `first` to `last`, in either direction. */
static void draw_graph(FILE *svg, const struct graph *graph,
                       const struct series *series, int first, int last)
{
    const int step = first < last ? 1 : -1;

    fprintf(svg, "<g transform='translate(80 %d)'>\n", graph->top);
    draw_axes(svg, graph);
    for (int i = first, number = 0; i != last + step; i += step, number++) {
        draw_series(svg, graph, &series[i], number);
    }
    fprintf(svg, "</g>\n");
}

bool plot_write(const char *path, const struct series *series, int count,
                int shared)
{
    FILE *svg = fopen(path, "w");

    if (svg == NULL) {
        return false;
    }
    fprintf(svg, "<svg xmlns='http://www.w3.org/2000/svg' width='810' "
                 "height='640' viewBox='0 0 810 640' font-family='sans-serif' "
                 "font-size='14' text-anchor='middle'>\n"
                 "<title>How long a cluster has no leader</title>\n"
                 "<rect width='810' height='640' fill='#fff'/>\n");
    /* The shared series comes first, so it has the same color in both. */
    draw_graph(svg, &top_graph, series, shared, 0);
    draw_graph(svg, &bottom_graph, series, shared, count - 1);
    fprintf(svg, "</svg>\n");
    const bool has_failed = ferror(svg) != 0;

    return fclose(svg) == 0 && !has_failed;
}
