#!/bin/sh
# Starts Redis, and configures the sentinel beside it. HOSTS has the names of all members in DNS.
set -eu

own_host=$(hostname -f)
until nslookup -type=a "$own_host" | grep -qw "$(hostname -i)"; do sleep 1; done

# The first member is the master, unless a sentinel knows better.
master=${HOSTS%% *}
for host in $HOSTS; do
  answer=$(timeout 2 redis-cli -h "$host" -p 26379 sentinel get-master-addr-by-name main |
    head -n 1)
  master=${answer:-$master}
done
until nslookup -type=a "$master"; do sleep 1; done

cat >/data/sentinel.conf <<END
sentinel resolve-hostnames yes
sentinel announce-hostnames yes
sentinel announce-ip $own_host
sentinel myid $(echo "$own_host" | sha1sum | cut -c1-40)
sentinel monitor main $master 6379 2
sentinel down-after-milliseconds main 5000
sentinel failover-timeout main 15000
END

set -- --dir /data --appendonly yes --protected-mode no --replica-announce-ip "$own_host"
[ "$master" = "$own_host" ] || set -- "$@" --replicaof "$master" 6379
exec redis-server "$@"
