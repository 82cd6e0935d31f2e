# needs asyncpg==0.32.0
import asyncio
import threading

import asyncpg

NAME = f"asyncpg {asyncpg.__version__}"
loop = asyncio.new_event_loop()
threading.Thread(target=loop.run_forever, daemon=True).start()


def pool(**options):
    def open_client(key):
        async def create_pool():
            return await asyncpg.create_pool(f"postgresql://{key}@10.99.0.9/postgres", **options)

        pool_object = asyncio.run_coroutine_threadsafe(create_pool(), loop).result()

        async def insert():
            await pool_object.execute("insert into writes default values")

        return lambda: asyncio.run_coroutine_threadsafe(insert(), loop).result()

    return open_client


CLIENTS = {
    "c_asyncpg": (NAME, "default", pool()),
    "c_asyncpg_timeout": (NAME, "command_timeout=10", pool(command_timeout=10)),
}
"""The asyncpg pool, with its defaults and with a command timeout."""
