"""A TCP relay on loopback that delays both directions."""

import asyncio
import contextlib
import threading
import time


async def forward(reader: asyncio.StreamReader, writer: asyncio.StreamWriter, delay: float) -> None:
    queue: asyncio.Queue[tuple[float, bytes]] = asyncio.Queue()

    async def receive() -> None:
        with contextlib.suppress(OSError):
            while data := await reader.read(1 << 20):
                queue.put_nowait((time.monotonic() + delay, data))
        queue.put_nowait((0, b""))

    receiving = asyncio.create_task(receive())
    while (item := await queue.get())[1] and not writer.is_closing():
        await asyncio.sleep(item[0] - time.monotonic())
        writer.write(item[1])
    writer.close()
    await receiving


def start_relay(target: int, round_trip: float) -> int:
    """Returns its port. It runs until the test ends."""

    async def connect(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        far_reader, far_writer = await asyncio.open_connection("127.0.0.1", target)
        await asyncio.gather(forward(reader, far_writer, round_trip / 2), forward(far_reader, writer, round_trip / 2))

    loop = asyncio.new_event_loop()
    server = loop.run_until_complete(asyncio.start_server(connect, "127.0.0.1", 0))
    threading.Thread(target=loop.run_forever, daemon=True).start()
    return int(server.sockets[0].getsockname()[1])
