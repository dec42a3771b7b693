// Serves HTTP, and puts a key through clientv3 for each request. REMEDY=1 adds what the guide recommends.
package main

import (
	"context"
	"log"
	"net/http"
	"os"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

func main() {
	client, err := clientv3.New(clientv3.Config{Endpoints: strings.Split(os.Getenv("CLUSTERCTL_ENDPOINTS"), ",")})
	if err != nil {
		log.Fatal(err)
	}
	put := putOnce
	if os.Getenv("REMEDY") == "1" {
		put = putWithRetries
	}
	http.HandleFunc("/", func(response http.ResponseWriter, request *http.Request) {
		if err := put(request.Context(), client); err != nil {
			http.Error(response, err.Error(), http.StatusServiceUnavailable)
		}
	})
	log.Fatal(http.ListenAndServe("127.0.0.1:"+os.Getenv("PORT"), nil))
}

func putOnce(ctx context.Context, client *clientv3.Client) error {
	_, err := client.Put(ctx, "go", "here")
	return err
}

// The client gives each attempt to the next member.
func putWithRetries(ctx context.Context, client *clientv3.Client) (err error) {
	for range 3 {
		attempt, cancel := context.WithTimeout(clientv3.WithRequireLeader(ctx), 300*time.Millisecond)
		err = putOnce(attempt, client)
		cancel()
		if err == nil {
			break
		}
	}
	return err
}
