# Makes an image of the unpacked Linux archive, which has a copy of this file: run `docker build -t clusterctl .` there.
# The base needs glibc, libstdc++, a shell, and libatomic or apt.
ARG BASE=docker.io/library/debian:trixie-slim
FROM ${BASE}

RUN ldconfig -p | grep -q 'libatomic\.so\.1' \
 || { apt-get update && apt-get install -y --no-install-recommends libatomic1 && rm -rf /var/lib/apt/lists/*; }

COPY . /usr/local/lib/clusterctl
# 1000 is the first user of most Linux machines, and so the likely owner of a mounted folder. Group 0 is what `--user NUMBER` gives.
RUN mkdir -p /usr/local/bin /etcd-data /var/lib/etcd \
 && for name in clusterctl etcd etcdctl etcdutl; do ln -s ../lib/clusterctl/clusterctl "/usr/local/bin/$name" || exit; done \
 && echo 'etcd:x:1000:1000:etcd:/var/lib/etcd:/bin/sh' >> /etc/passwd \
 && echo 'etcd:x:1000:' >> /etc/group \
 && chown 1000:0 /etcd-data /var/lib/etcd \
 && chmod 770 /etcd-data /var/lib/etcd \
 && /usr/local/bin/etcd --version

LABEL org.opencontainers.image.title=clusterctl org.opencontainers.image.licenses=Apache-2.0
USER 1000:1000
WORKDIR /var/lib/etcd
EXPOSE 2379 2380
# As in etcd's image, there is no entry point, so a command replaces this one.
CMD ["/usr/local/bin/etcd"]
