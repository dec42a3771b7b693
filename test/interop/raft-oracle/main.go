// Runs nodes of go.etcd.io/raft, the library that real etcd uses, for a test that puts them into one cluster with ours.
//
// It reads one command in JSON from each line of its standard input. Only "work" has an answer, a line on the standard output. The test
// decides everything that is random, so the election timers of the library are never allowed to run out.
package main

import (
	"bufio"
	"encoding/json"
	"io"
	"log"
	"os"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

type command struct {
	Op   string
	Node uint64
	// Another node, or a number of entries.
	Number uint64
	// The bytes of a message, an entry's data, a change, a context, or the first members.
	Data []byte
	// For "start".
	Config raft.Config
}

// What a node has done, with messages, snapshots and entries in their binary form.
type work struct {
	Messages  [][]byte `json:"messages"`
	Installed [][]byte `json:"installed"`
	Applied   [][]byte `json:"applied"`
	Reads     []read   `json:"reads"`
	Leads     bool     `json:"leads"`
	Term      uint64   `json:"term"`
	Committed uint64   `json:"committed"`
}

type read struct {
	Context []byte `json:"context"`
	Index   uint64 `json:"index"`
}

type node struct {
	*raft.RawNode
	config raft.Config
	// Survives a crash. Its snapshot is always the state after the last applied entry, as the one that etcd sends is.
	disk *raft.MemoryStorage
}

func main() {
	nodes := map[uint64]*node{}
	commands, answers := json.NewDecoder(bufio.NewReader(os.Stdin)), json.NewEncoder(os.Stdout)
	for {
		var c command
		err := commands.Decode(&c)
		if err == io.EOF {
			return
		}
		check(err)
		switch c.Op {
		case "start":
			nodes[c.Node] = newNode(c)
		case "work":
			check(answers.Encode(nodes[c.Node].work()))
		default:
			nodes[c.Node].carryOut(c)
		}
	}
}

func newNode(c command) *node {
	n := &node{config: c.Config, disk: raft.NewMemoryStorage()}
	n.config.ID, n.config.Storage, n.config.HeartbeatTick, n.config.CheckQuorum = c.Node, n.disk, 1, true
	n.config.Logger = &raft.DefaultLogger{Logger: log.New(io.Discard, "", 0)}
	if len(c.Data) > 0 {
		first := raftpb.SnapshotMetadata{Index: 1, Term: 1}
		check(first.ConfState.Unmarshal(c.Data))
		check(n.disk.ApplySnapshot(raftpb.Snapshot{Metadata: first}))
		check(n.disk.SetHardState(raftpb.HardState{Term: 1, Commit: 1}))
	}
	n.restart()
	return n
}

func (n *node) restart() {
	n.config.Applied = must(n.disk.Snapshot()).Metadata.Index
	n.RawNode = must(raft.NewRawNode(&n.config))
}

// Errors of the library are ignored here. They say that a request was dropped, which a network could have done as well.
func (n *node) carryOut(c command) {
	switch c.Op {
	case "receive":
		var message raftpb.Message
		check(message.Unmarshal(c.Data))
		_ = n.Step(message)
	case "tick":
		if n.BasicStatus().RaftState == raft.StateLeader {
			n.Tick()
		} else {
			n.TickQuiesced()
		}
	case "campaign":
		_ = n.Campaign()
	case "propose":
		_ = n.Propose(c.Data)
	case "proposeConfChange":
		var change raftpb.ConfChange
		check(change.Unmarshal(c.Data))
		_ = n.ProposeConfChange(change)
	case "readIndex":
		n.ReadIndex(c.Data)
	case "transferLeader":
		n.TransferLeader(c.Number)
	case "forgetLeader":
		_ = n.ForgetLeader()
	case "unreachable":
		n.ReportUnreachable(c.Number)
	case "snapshotArrived":
		n.ReportSnapshot(c.Number, raft.SnapshotFinish)
	case "snapshotFailed":
		n.ReportSnapshot(c.Number, raft.SnapshotFailure)
	case "compact":
		if applied := must(n.disk.Snapshot()).Metadata.Index; applied >= must(n.disk.FirstIndex())+c.Number {
			check(n.disk.Compact(applied - c.Number))
		}
	case "crash":
		n.restart()
	default:
		log.Panicf("there is no command %q", c.Op)
	}
}

func (n *node) work() work {
	done := work{Messages: [][]byte{}, Installed: [][]byte{}, Applied: [][]byte{}, Reads: []read{}}
	for n.HasReady() {
		ready := n.Ready()
		if !raft.IsEmptySnap(ready.Snapshot) {
			check(n.disk.ApplySnapshot(ready.Snapshot))
			done.Installed = append(done.Installed, must(ready.Snapshot.Marshal()))
		}
		check(n.disk.Append(ready.Entries))
		if !raft.IsEmptyHardState(ready.HardState) {
			check(n.disk.SetHardState(ready.HardState))
		}
		for _, message := range ready.Messages {
			done.Messages = append(done.Messages, must(message.Marshal()))
		}
		for _, state := range ready.ReadStates {
			done.Reads = append(done.Reads, read{state.RequestCtx, state.Index})
		}
		for _, entry := range ready.CommittedEntries {
			n.apply(entry)
			done.Applied = append(done.Applied, must(entry.Marshal()))
		}
		n.Advance(ready)
	}
	status := n.BasicStatus()
	done.Leads, done.Term, done.Committed = status.RaftState == raft.StateLeader, status.Term, status.Commit
	return done
}

func (n *node) apply(entry raftpb.Entry) {
	var members *raftpb.ConfState
	if entry.Type == raftpb.EntryConfChange {
		var change raftpb.ConfChange
		check(change.Unmarshal(entry.Data))
		members = n.ApplyConfChange(change)
	}
	must(n.disk.CreateSnapshot(entry.Index, members, nil))
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}
