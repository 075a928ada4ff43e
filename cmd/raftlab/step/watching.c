/* SPDX-License-Identifier: MIT
 *
 * watching.c - the variable that turns on the breakpoints of `make step` (see
 * session.bash and walk.bash). Only the debugger sets it.
 */
int step_watching;

/* With --gc-sections, the linker discards a variable that no code uses. */
__attribute__((constructor)) static void keep_step_watching(void)
{
    step_watching = 0;
}
