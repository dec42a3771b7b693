// A key-value store on hashicorp/raft, with snapshots and changes of members.
// Usage: kv FOLDER NAME NAME=RAFT_PORT...   It serves HTTP at $PORT.
package main

import (
	"encoding/json"
	"errors"
	"io"
	"log"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/hashicorp/raft"
	boltdb "github.com/hashicorp/raft-boltdb/v2"
)

// An operation without a value is a read. Reads go through the log too, so they are never stale.
type operation struct {
	Key   string
	Value *string
}

type store struct{ values map[string]string }

func (s *store) Apply(entry *raft.Log) any {
	var op operation
	check(json.Unmarshal(entry.Data, &op))
	if op.Value != nil {
		s.values[op.Key] = *op.Value
	}
	return s.values[op.Key]
}

func (s *store) Snapshot() (raft.FSMSnapshot, error) {
	data, err := json.Marshal(s.values)
	return snapshot(data), err
}

func (s *store) Restore(source io.ReadCloser) error {
	s.values = map[string]string{}
	return json.NewDecoder(source).Decode(&s.values)
}

type snapshot []byte

func (s snapshot) Persist(sink raft.SnapshotSink) error {
	if _, err := sink.Write(s); err != nil {
		return errors.Join(err, sink.Cancel())
	}
	return sink.Close()
}

func (snapshot) Release() {}

// peers resolves a member by its id. The addresses in the replicated configuration are those that the leader uses, and
// without clusterctl's tap, each member has different ports for its peers.
type peers map[raft.ServerID]raft.ServerAddress

func (p peers) ServerAddr(id raft.ServerID) (raft.ServerAddress, error) { return p[id], nil }

func main() {
	folder, name := os.Args[1], raft.ServerID(os.Args[2])
	addresses := peers{}
	var founders raft.Configuration
	for _, member := range os.Args[3:] {
		id, port, _ := strings.Cut(member, "=")
		server := raft.Server{ID: raft.ServerID(id), Address: raft.ServerAddress("127.0.0.1:" + port)}
		addresses[server.ID], founders.Servers = server.Address, append(founders.Servers, server)
	}

	config := raft.DefaultConfig()
	config.LocalID, config.LogLevel, config.ShutdownOnRemove = name, "INFO", false
	// Low thresholds, so that a test meets snapshots.
	config.SnapshotThreshold, config.TrailingLogs, config.SnapshotInterval = 50, 10, 100*time.Millisecond
	snapshots := must(raft.NewFileSnapshotStore(folder, 2, os.Stderr))
	logs := must(boltdb.NewBoltStore(filepath.Join(folder, "raft.db")))
	network := raft.NetworkTransportConfig{ServerAddressProvider: addresses, MaxPool: 3, Timeout: 2 * time.Second}
	transport := must(raft.NewTCPTransportWithConfig(string(addresses[name]), nil, &network))
	if !must(raft.HasExistingState(logs, logs, snapshots)) {
		check(raft.BootstrapCluster(config, logs, logs, snapshots, transport, founders))
	}
	node := must(raft.NewRaft(config, &store{map[string]string{}}, logs, logs, snapshots, transport))

	http.HandleFunc("GET /status", func(w http.ResponseWriter, _ *http.Request) {
		// The role and the term are read separately, so read again if the term has changed meanwhile.
		for {
			term, role := node.CurrentTerm(), node.State().String()
			if term == node.CurrentTerm() {
				json.NewEncoder(w).Encode(map[string]any{"role": role, "term": term, "commit": node.CommitIndex()})
				return
			}
		}
	})
	http.HandleFunc("/kv/{key}", func(w http.ResponseWriter, r *http.Request) {
		op := operation{Key: r.PathValue("key")}
		if r.Method == "PUT" {
			body, err := io.ReadAll(r.Body)
			if !succeeds(w, err) {
				return
			}
			value := string(body)
			op.Value = &value
		}
		applied := node.Apply(must(json.Marshal(op)), time.Second)
		if !succeeds(w, applied.Error()) {
			return
		}
		if applied.Response() == "" {
			w.WriteHeader(http.StatusNotFound)
		}
		io.WriteString(w, applied.Response().(string))
	})
	// Each responds when the change is committed. Removing a member that is removed already succeeds.
	for verb, change := range map[string]func(raft.ServerID) raft.Future{
		"remove":   func(id raft.ServerID) raft.Future { return node.RemoveServer(id, 0, time.Second) },
		"add":      func(id raft.ServerID) raft.Future { return node.AddVoter(id, addresses[id], 0, time.Second) },
		"transfer": func(id raft.ServerID) raft.Future { return node.LeadershipTransferToServer(id, addresses[id]) },
	} {
		http.HandleFunc("POST /"+verb+"/{member}", func(w http.ResponseWriter, r *http.Request) {
			succeeds(w, change(raft.ServerID(r.PathValue("member"))).Error())
		})
	}
	log.Fatal(http.ListenAndServe("127.0.0.1:"+os.Getenv("PORT"), nil))
}

// succeeds responds to an error: with 421 if the request has had no effect, and with 503 if it may have had one.
func succeeds(w http.ResponseWriter, err error) bool {
	if errors.Is(err, raft.ErrNotLeader) {
		http.Error(w, err.Error(), http.StatusMisdirectedRequest)
	} else if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
	}
	return err == nil
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}
