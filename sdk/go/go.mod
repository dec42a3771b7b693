module clusterctl

go 1.22
