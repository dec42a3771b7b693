module clusterctl

go 1.27
