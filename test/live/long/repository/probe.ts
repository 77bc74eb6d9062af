/** A program that reports how it was started, what it has mounted, and whom it can reach. */

export const registry = "127.0.0.1:5000";

/** The images that the test builds from the Dockerfile `store`. Their tags move after the import. */
export const storeImages = { pulled: `${registry}/store:latest`, local: "team/store" };

/** The first three bytes of the addresses in Compose's network. */
export const subnet = "10.216.7";

/** `BUSYBOX` stands for the base image. */
export const dockerfiles = {
  site: `FROM BUSYBOX
RUN mkdir -p /tmp && chmod 1777 /tmp
WORKDIR /app
COPY . .
ENTRYPOINT ["/bin/sh", "/app/probe.sh"]
CMD ["serve"]
`,
  store: `FROM BUSYBOX
COPY probe.sh /app/
ARG EDITION
RUN mkdir /store && echo $EDITION > /app/version
VOLUME /store
EXPOSE 8000
ENTRYPOINT ["/bin/sh", "/app/probe.sh"]
CMD ["serve"]
`,
};

/**
 * - `once NAME` takes a moment, and then tells `db` that it has run in this version.
 * - `ready` succeeds once it serves.
 * - `write TEXT FOLDER...` adds a file to each folder.
 * - `report PATH... -- NAME...` prints one fact a line, as `fact=value`.
 * - Anything else serves HTTP.
 */
export const probe = String.raw`version=$(cat /app/version)
port=$([ "$ROLE" = tunnelled ] && echo 8001 || echo 8000)
hex() { od -An -v -tx1 | tr -d ' \n'; }
ask_db() { until timeout 3 wget -q -O - "http://db:8000/cgi-bin/$1"; do sleep 1; done; }
ask_predecessor() {
  own=$(ip -4 -o address show eth0 | awk -F '[ /]+' '{ print $4 }')
  timeout 3 wget -q -O - "http://$(ask_db "steps?$ROLE@$own" | sed -n "s/^$ROLE@//p" | grep -vxF $own | tail -n 1):8000/role"
}
case $1 in
once) sleep 2; ask_db "steps?$2-$version" ;;
ready) wget -q -O - http://127.0.0.1:$port/role ;;
write) text=$2; shift 2; for folder; do echo "$text" > "$folder/$text"; done 2> /dev/null; true ;;
report)
  cat /tmp/started
  shift
  while [ "$1" != -- ]; do
    echo "content $1=$(find -L "$1" -type f ! -name .keep | sort | xargs -r grep -h '' | tr '\n' ' ')"
    echo "tmpfs $1=$(grep "^tmpfs $1 " /proc/mounts | grep -o 'size=[0-9]*k\|mode=[0-9]*' | tr '\n' ' ')"
    shift
  done 2> /dev/null
  shift
  for name; do echo "reach $name=$(timeout 3 wget -q -O - "http://$name:8000/role" 2> /dev/null)"; done ;;
*)
  mkdir -p /tmp/www/cgi-bin
  echo "$ROLE" > /tmp/www/role
  printf '#!/bin/sh\nprintf "Content-Type: text/plain\\r\\n\\r\\n"; echo "$HTTP_X_FORWARDED_PROTO"' > /tmp/www/cgi-bin/protocol
  printf '#!/bin/sh\necho; echo $QUERY_STRING >> /tmp/steps; cat /tmp/steps' > /tmp/www/cgi-bin/steps
  chmod +x /tmp/www/cgi-bin/*
  {
    echo "version=$version"
    echo "arguments=$(printf '%s\0' "$@" | hex)"
    echo "user=$(id -u):$(id -g)"
    echo "folder=$PWD"
    echo "host name=$(hostname)"
    echo "privileges=$(grep NoNewPrivs /proc/self/status)"
    echo "core=$(ulimit -c) $(ulimit -H -c)"
    echo "links=$(ln -sf a /tmp/link 2> /dev/null && echo allowed)"
    echo "subnet=$(ip -4 address | grep -c ' ${subnet}\.')"
    echo "IPv6=$(grep -c ^fd /proc/net/if_inet6)"
    case $ROLE in beat | wiki) echo "predecessor=$(ask_predecessor 2> /dev/null | grep -x $ROLE)" ;; esac
    echo "first process=$([ $$ = 1 ] && echo self)"
    echo "time zone=$(cat /etc/localtime 2> /dev/null | md5sum)"
    tr '\n\0' '\1\n' < /proc/$$/environ | grep -v '^\(HOSTNAME\|PWD\|SHLVL\|SECRET_[A-Z0-9_]*_PASSWORD\)=' | sed 's/^/variable /'
    [ "$ROLE" = db ] || echo "steps=$(ask_db steps | grep -- "-$version$" | awk '!seen[$0]++' | tr '\n' ' ')"
    echo "neighbour=$(timeout 3 wget -q -O - http://127.0.0.1:8000/role 2> /dev/null)"
  } > /tmp/starting
  mv /tmp/starting /tmp/started
  trap exit TERM
  httpd -f -p $port -h /tmp/www &
  wait ;;
esac
`;
