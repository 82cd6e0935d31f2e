// Reads "ID URL" lines, sends each request at once, and prints "ID SECONDS RESULT".
package main

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"time"
)

func main() {
	if own, _ := os.Readlink("/proc/self/ns/net"); own == "" || own != os.Getenv("LAB_NET") {
		panic("not in the lab's namespace")
	}
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.DisableKeepAlives = os.Args[1] != "keep-alive"
	if len(os.Args) > 2 {
		timeout, _ := time.ParseDuration(os.Args[2])
		transport.DialContext = (&net.Dialer{Timeout: timeout}).DialContext
	}
	client := &http.Client{Transport: transport, Timeout: 5 * time.Second}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		id, url, _ := strings.Cut(lines.Text(), " ")
		go func() {
			start := time.Now()
			var body []byte
			reply, err := client.Get(url)
			if err == nil {
				body, err = io.ReadAll(reply.Body)
				reply.Body.Close()
			}
			if err != nil {
				body = []byte("error " + err.Error())
			}
			fmt.Printf("%s %.4f %s\n", id, time.Since(start).Seconds(), body)
		}()
	}
}
