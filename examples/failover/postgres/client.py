import os

import psycopg2

from writer import RUN, run


class Postgres:
    def __init__(self):
        connection = psycopg2.connect(os.environ["TIMEOUTS"], host="pg", user="postgres")
        connection.autocommit = True
        self.cursor = connection.cursor()
        self.cursor.execute("create table if not exists writes (run text, number int)")

    def write(self, number):
        self.cursor.execute("insert into writes values (%s, %s)", (RUN, number))

    def read(self):
        self.cursor.execute("select number from writes where run = %s", (RUN,))
        return [number for (number,) in self.cursor]


run(Postgres)
