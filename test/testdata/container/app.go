// Serves HTTP from one connection to PostgreSQL. With APP=fixed it sets TCP_USER_TIMEOUT before connect(), and so notices a partition.
package main

import (
	"encoding/binary"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"sync"
	"syscall"
	"time"
)

const tcpUserTimeout = 18

var (
	lock sync.Mutex
	db   net.Conn
)

func main() {
	log.Fatal(http.ListenAndServe("127.0.0.1:"+os.Getenv("PORT"), http.HandlerFunc(serve)))
}

func serve(response http.ResponseWriter, _ *http.Request) {
	lock.Lock()
	defer lock.Unlock()
	if err := query(); err != nil {
		db = nil
		http.Error(response, err.Error(), http.StatusServiceUnavailable)
	}
}

func query() (err error) {
	if db == nil {
		dialer := net.Dialer{Control: setTimeout, KeepAlive: -1, Timeout: 200 * time.Millisecond}
		if db, err = dialer.Dial("tcp", "127.0.0.1:"+os.Getenv("CLUSTERCTL_PORT_DB")); err != nil {
			return err
		}
		if err = exchange("", "\x00\x03\x00\x00user\x00postgres\x00\x00"); err != nil {
			return err
		}
	}
	return exchange("Q", "SELECT 1\x00")
}

func setTimeout(_, _ string, socket syscall.RawConn) error {
	if os.Getenv("APP") != "fixed" {
		return nil
	}
	return socket.Control(func(fd uintptr) { syscall.SetsockoptInt(int(fd), syscall.IPPROTO_TCP, tcpUserTimeout, 500) })
}

// exchange sends a message, and reads up to ReadyForQuery.
func exchange(kind, body string) error {
	_, err := db.Write(append(binary.BigEndian.AppendUint32([]byte(kind), uint32(4+len(body))), body...))
	for head := make([]byte, 5); err == nil && head[0] != 'Z'; {
		if _, err = io.ReadFull(db, head); err == nil {
			_, err = io.CopyN(io.Discard, db, int64(binary.BigEndian.Uint32(head[1:]))-4)
		}
	}
	return err
}
