# needs SQLAlchemy==2.1.10 PyMySQL==1.2.4
from importlib.metadata import version

import sqlalchemy

NAME = f"SQLAlchemy {sqlalchemy.__version__}, PyMySQL {version('PyMySQL')}"


def engine(**options):
    def open_client(key):
        database = sqlalchemy.create_engine(f"mysql+pymysql://{key}@10.99.0.9/lab", **options)

        def write():
            with database.begin() as connection:
                connection.execute(sqlalchemy.text("insert into writes () values ()"))

        return write

    return open_client


CLIENTS = {
    "m_sqlalchemy": (NAME, "default", engine()),
    "m_sqlalchemy_timeout": (NAME, "read_timeout=10", engine(connect_args={"read_timeout": 10})),
}
"""SQLAlchemy with PyMySQL, with its defaults and with a read timeout."""
