// Added to the example hashicorp-raft, because old releases have the term and the commit index only in Stats.
package main

import (
	"strconv"

	"github.com/hashicorp/raft"
)

func stat(node *raft.Raft, name string) uint64 {
	return must(strconv.ParseUint(node.Stats()[name], 10, 64))
}
