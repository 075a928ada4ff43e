# SPDX-License-Identifier: MIT
"""A TCP proxy that imitates a long or narrow link.

Usage: slow_link.py LISTEN_ADDRESS TARGET_ADDRESS ROUND_TRIP_MS BYTES_PER_SECOND
"""
import asyncio
import sys
import time

LISTEN, TARGET = sys.argv[1].split(":"), sys.argv[2].split(":")
LATENCY = int(sys.argv[3]) / 2000
RATE = int(sys.argv[4])


async def deliver(queue: asyncio.Queue, sink: asyncio.StreamWriter) -> None:
    while not sink.is_closing():
        due, data = await queue.get()
        await asyncio.sleep(due - time.monotonic())
        sink.write(data)


async def pipe(source: asyncio.StreamReader, sink: asyncio.StreamWriter) -> None:
    queue = asyncio.Queue()
    task = asyncio.create_task(deliver(queue, sink))
    busy_until = 0.0
    try:
        while data := await source.read(RATE // 100):
            busy_until = max(busy_until, time.monotonic()) + len(data) / RATE
            queue.put_nowait((busy_until + LATENCY, data))
    finally:
        task.cancel()
        sink.close()


async def relay(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    try:
        far_reader, far_writer = await asyncio.open_connection(*TARGET)
        await asyncio.gather(pipe(reader, far_writer), pipe(far_reader, writer))
    except OSError:
        writer.close()


async def main() -> None:
    server = await asyncio.start_server(relay, *LISTEN)
    await server.serve_forever()


asyncio.run(main())
