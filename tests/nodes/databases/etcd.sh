#!/bin/sh
# Starts a member of etcd. HOSTS has the names of all members in DNS.
set -eu

own_host=$(hostname -f)
peers=
for host in $HOSTS; do peers=${peers:+$peers,}${host%%.*}=http://$host:2380; done

until nslookup -type=a "$own_host" | grep -qw "$(hostname -i)"; do sleep 1; done
# Stands for the time that a large database takes to read its data.
[ ! -d /data/member ] || sleep "$RESTART_SECONDS"

# Without pre-votes, the default from etcd 3.5 on, a member that returns deposes a healthy leader.
exec etcd --name "$(hostname)" --data-dir /data --initial-cluster "$peers" --pre-vote \
  --listen-peer-urls http://0.0.0.0:2380 --initial-advertise-peer-urls "http://$own_host:2380" \
  --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls "http://$own_host:2379"
