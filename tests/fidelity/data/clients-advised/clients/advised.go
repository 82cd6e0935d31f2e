// pgxpool, and database/sql with lib/pq and go-sql-driver: advised-go CLIENT PLACE ADVICE. Writes once per line of stdin.
package main

import (
	"bufio"
	"context"
	"database/sql"
	"fmt"
	"os"
	"strings"
	"time"

	_ "github.com/go-sql-driver/mysql"
	"github.com/jackc/pgx/v4/pgxpool"
	_ "github.com/lib/pq"
)

const insert = "insert into writes default values"

func opened(driver, url, insert string) func() error {
	db, err := sql.Open(driver, url)
	if err != nil {
		panic(err)
	}
	return func() error {
		_, err := db.Exec(insert)
		return err
	}
}

func pgx(url string) func() error {
	pool, err := pgxpool.Connect(context.Background(), url)
	if err != nil {
		panic(err)
	}
	ctx := context.Background()
	return func() error {
		ctx, cancel := ADVICE // again.py puts the text here
		defer cancel()
		_, err := pool.Exec(ctx, insert)
		return err
	}
}

func main() {
	key, place, advice := os.Args[1], os.Args[2], os.Args[3]
	url := "postgres://" + key + "@" + place + "/postgres?sslmode=disable"
	var write func() error
	switch key {
	case "c_pgx_hosts":
		for _, option := range strings.Split(advice, "&") {
			if !strings.HasPrefix(option, "context") {
				url += "&" + option
			}
		}
		write = pgx(url)
	case "c_pgx":
		write = pgx(url)
	case "c_libpq":
		write = opened("postgres", url, insert)
	case "c_libpq_hosts":
		for _, option := range strings.Split(advice, "&") {
			if !strings.HasPrefix(option, "net.") {
				url += "&" + option
			}
		}
		write = opened("postgres", url, insert)
	case "m_gosql":
		write = opened("mysql", "m_gosql@tcp(10.99.0.9)/lab?"+advice, "insert into writes () values ()")
	}
	lines := bufio.NewScanner(os.Stdin)
	for lines.Scan() {
		go func(number string) {
			text := ""
			if err := write(); err != nil {
				text = strings.ReplaceAll(strings.Split(err.Error(), "\n")[0], "\t", " ")
			}
			fmt.Printf("%s\t%s\n", number, text)
		}(lines.Text())
	}
	_ = time.Second
}
