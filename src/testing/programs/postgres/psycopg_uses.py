"""psycopg 3. drivers.ts describes the steps."""
import enum
import json
import os
import threading
from pathlib import Path

import psycopg
from psycopg.types.enum import EnumInfo, register_enum
from psycopg.types.json import Json, Jsonb, set_json_dumps


def lines_of(name):
    return (Path(__file__).parent / name).read_text().rstrip("\n").split("\n")


def error_of(run):
    try:
        run()
    except psycopg.Error as error:
        return error
    raise AssertionError("the statement succeeded")


conn = psycopg.connect(os.environ["DATABASE_URL"], autocommit=True)
for statement in lines_of("schema.sql"):
    conn.execute(statement)
info = EnumInfo("mood", *conn.execute("SELECT oid, typarray FROM pg_type WHERE oid = to_regtype('mood')").fetchone(),
                labels=["sad", "happy"])
register_enum(info, conn, enum.Enum("Mood", info.labels))
set_json_dumps(lambda value: json.dumps(value, separators=(",", ":")))

for at, line in enumerate(lines_of("values.tsv")):
    kind, text = line.split("\t")
    conn.execute(f"CREATE TABLE t{at} (id integer PRIMARY KEY, v {kind})")
    conn.execute(f"INSERT INTO t{at} VALUES (1, %s), (4, %s)", [text, None])
    select = f"SELECT v FROM t{at} WHERE id = %s"
    (value,) = conn.execute(select, [1]).fetchone()
    assert conn.execute(select, [1], binary=True).fetchone() == (value,), kind
    value = {"json": Json, "jsonb": Jsonb}.get(kind, lambda plain: plain)(value)
    conn.execute(f"INSERT INTO t{at} VALUES (2, %t), (3, %b)", [value, value])
    found = conn.execute(f"SELECT format('%s', v) FROM t{at} ORDER BY id").fetchall()
    assert found == [(text,), (text,), (text,), ("",)], (kind, found)

for line in lines_of("errors.tsv"):
    state, statement = line.split("\t")
    assert error_of(lambda: conn.execute(statement)).sqlstate == state, statement
error = error_of(lambda: conn.execute("INSERT INTO people (email) VALUES (%s)", ["ann@example.com"]))
assert (error.diag.table_name, error.diag.constraint_name) == ("people", "people_email_key")

# executemany() is a pipeline with one Sync, and so one transaction.
insert = "INSERT INTO people (email) VALUES (%s)"
conn.cursor().executemany(insert, [[f"p{n}"] for n in range(20)])
assert error_of(lambda: conn.cursor().executemany(insert, [["new"], ["p1"]])).sqlstate == "23505"
assert conn.execute("SELECT count(*) FROM people").fetchone() == (21,)

with conn.transaction(force_rollback=True):
    conn.cursor().executemany(insert, [["q1"], ["q2"]])
    with conn.transaction(force_rollback=True):
        conn.execute("DELETE FROM people")
    with conn.cursor("named") as named:
        named.execute("SELECT email FROM people WHERE email LIKE %s ORDER BY 1", ["q%"])
        assert (named.description[0].name, named.fetchone(), list(named)) == ("email", ("q1",), [("q2",)])
with conn.cursor("held", withhold=True, binary=True) as held:
    assert len(list(held.execute("SELECT * FROM people"))) == 21

conn.execute("SET TimeZone = 'Europe/Berlin'")
for binary in [False, True]:
    (noon,) = conn.execute("SELECT '2026-07-01 12:00'::timestamptz", binary=binary).fetchone()
    assert noon.isoformat() == "2026-07-01T12:00:00+02:00", noon

for form in ["text", "binary"]:
    rows = [(1, "a\tb\n", [1, 2]), (2, None, [])]
    conn.execute(f"CREATE TABLE copied_{form} (id int PRIMARY KEY, v text, a int[])")
    with conn.cursor().copy(f"COPY copied_{form} FROM STDIN (FORMAT {form})") as copy:
        copy.set_types(["int4", "text", "int4[]"])
        for row in rows:
            copy.write_row(row)
    with conn.cursor().copy(f"COPY copied_{form} TO STDOUT (FORMAT {form})") as copy:
        copy.set_types(["int4", "text", "int4[]"])
        assert list(copy.rows()) == rows

conn.execute("CREATE TABLE seats (email text, state varchar(9), level int)")
conn.execute("CREATE UNIQUE INDEX ON seats (email) WHERE state = 'live' AND level > 0")
upsert = """INSERT INTO seats VALUES ('ann', 'live', 1)
    ON CONFLICT (email) WHERE state = %s::varchar AND level > %s DO NOTHING"""
assert [conn.execute(upsert, ["live", 0], prepare=True).rowcount for _ in range(2)] == [1, 0]
assert error_of(lambda: conn.execute(upsert, ["gone", 0], prepare=True)).sqlstate == "42P10"

threading.Timer(0.3, conn.cancel).start()
assert error_of(lambda: conn.execute("SELECT pg_sleep(60)")).sqlstate == "57014"

print("writing", flush=True)
count = 0
while not conn.execute("SELECT 1 FROM stop").fetchall():
    count += 1
    assert conn.execute("INSERT INTO counted (n) VALUES (%s) RETURNING id", [count]).fetchone() == (count,)
assert conn.execute("SELECT count(*) FROM counted WHERE id = n").fetchone() == (count,)
