// A gRPC health server, and a client with keep-alives that prints how its watch ends, how a new call fails, and when it is back.
package main

import (
	"context"
	"fmt"
	"log"
	"net"
	"os"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/health"
	pb "google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/status"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func main() {
	role, address := os.Args[1], os.Args[2]
	if role == "serve" {
		server := grpc.NewServer(grpc.KeepaliveEnforcementPolicy(keepalive.EnforcementPolicy{MinTime: time.Second}))
		pb.RegisterHealthServer(server, health.NewServer())
		log.Fatal(server.Serve(must(net.Listen("tcp", address))))
	}
	pings := grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: 10 * time.Second, Timeout: 3 * time.Second})
	client := pb.NewHealthClient(must(grpc.NewClient(address, pings, grpc.WithTransportCredentials(insecure.NewCredentials()))))
	ctx, request := context.Background(), &pb.HealthCheckRequest{}
	watch := must(client.Watch(ctx, request, grpc.WaitForReady(true)))
	fmt.Println("before:", must(watch.Recv()).Status)
	_, err := watch.Recv()
	fmt.Println("open:", status.Code(err))
	_, err = client.Check(ctx, request)
	fmt.Println("new:", err)
	fmt.Println("after:", must(client.Check(ctx, request, grpc.WaitForReady(true))).Status)
}
