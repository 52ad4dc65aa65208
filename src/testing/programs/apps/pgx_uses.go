// pgx: binary values, COPY, batches, savepoints and notifications.
package main

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"time"

	"github.com/jackc/pgx/v4"
)

func check(actual, expected any) {
	if fmt.Sprint(actual) != fmt.Sprint(expected) {
		panic(fmt.Sprintf("expected %v, got %v", expected, actual))
	}
}

func must[T any](value T, err error) T {
	check(err, nil)
	return value
}

var ctx = context.Background()

func roundTrip[T any](conn *pgx.Conn, sqlType string, value T, text string) {
	var read T
	var printed string
	check(conn.QueryRow(ctx, "SELECT $1::"+sqlType+", $1::text", value).Scan(&read, &printed), nil)
	check(read, value)
	check(printed, text)
}

func main() {
	conn := must(pgx.Connect(ctx, os.Getenv("DATABASE_URL")))
	must(conn.Exec(ctx, "CREATE TABLE posts (id serial PRIMARY KEY, title text UNIQUE, tags text[]); LISTEN posts"))
	roundTrip(conn, "int8[]", []int64{1, -1 << 62}, "{1,-4611686018427387904}")
	roundTrip(conn, "numeric", 1234.5, "1234.5")
	roundTrip(conn, "jsonb", map[string]int{"a": 1}, `{"a": 1}`)
	roundTrip(conn, "bytea", []byte{0, 255}, `\x00ff`)
	roundTrip(conn, "interval", 90*time.Minute, "01:30:00")
	roundTrip(conn, "timestamptz", time.Unix(86400, 1000), "1970-01-02 00:00:00.000001+00")
	rows := pgx.CopyFromRows([][]any{{"p1", []string{"a,b"}}, {"p2", nil}})
	check(must(conn.CopyFrom(ctx, pgx.Identifier{"posts"}, []string{"title", "tags"}, rows)), 2)

	tx := must(conn.Begin(ctx))
	nested := must(tx.Begin(ctx))
	_, err := nested.Exec(ctx, "INSERT INTO posts (title) VALUES ($1)", "p1")
	check(err.(interface{ SQLState() string }).SQLState(), "23505")
	check(nested.Rollback(ctx), nil)
	check(must(tx.Exec(ctx, "DELETE FROM posts WHERE $1 = ANY (tags)", "a,b")).RowsAffected(), 1)
	check(tx.Commit(ctx), nil)

	fmt.Println("ready")
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		batch := &pgx.Batch{}
		batch.Queue("INSERT INTO posts (title) VALUES ($1)", lines.Text())
		batch.Queue("SELECT pg_notify('posts', $1)", lines.Text())
		check(conn.SendBatch(ctx, batch).Close(), nil)
		fmt.Println("stored", must(conn.WaitForNotification(ctx)).Payload)
	}
}
