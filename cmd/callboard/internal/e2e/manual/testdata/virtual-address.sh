# Runs a pair with the capabilities of the service and of its drop-in. TestInstall sources
# this in a new network namespace and an empty folder, with PROGRAM and TOP set.
trap 'status=$?; kill $(jobs -p) 2>/dev/null || true; wait; exit $status' EXIT

plug() { ip link add v0 type veth peer name v1 && ip link set v0 up && ip link set v1 up; }
get() (exec 3<>"/dev/tcp/127.0.0.1/880$1" && printf 'GET %s HTTP/1.0\r\nHost: localhost\r\n\r\n' "$2" >&3 && cat <&3)
status() { "$PROGRAM" standby status --broker "ws://127.0.0.1:880$1/ws"; }

# expect REGEXP COMMAND... polls until the command's output matches.
expect() {
	local pattern=$1 output deadline=$((SECONDS + 60))
	shift
	until output=$("$@" 2>&1) && [[ $output =~ $pattern ]]; do
		((SECONDS < deadline)) || { echo "$*: got $output, want $pattern" && exit 1; }
		sleep 0.05
	done
}

# pair CAPABILITIES KEYS starts a new pair, and sets active and standby to 0 or 1.
pair() {
	local names=(A B) i folder
	kill $(jobs -p) 2>/dev/null || true
	wait
	folder=$(mktemp -d -p .)
	for i in 0 1; do
		cat >"$folder/$i.toml" <<-END
			[broker]
			id = "p"
			listen = "127.0.0.1:880$i"
			data = "data$i"
			[beacon]
			announce = false
			[standby]
			side = "${names[i]}"
			inner = ["127.0.0.1:881$i", "127.0.0.1:881$((1 - i))"]
			outer = "127.0.0.1:880$((1 - i))"
			heartbeat = 1.0
			$2
		END
		setpriv --inh-caps=-all --bounding-set="-all$1" "$PROGRAM" serve --config "$folder/$i.toml" &
	done
	for i in 0 1; do expect '(is|,) in step' status $i; done
	if [[ $(status 0) == *' active,'* ]]; then active=0 standby=1; else active=1 standby=0; fi
}

# fails REGEXP expects both sides to report an error.
fails() {
	expect "503.*$1" get $active /readyz
	for i in 0 1; do
		expect "virtual address error.*$1" status $i
		expect $'\ncallboard_standby_address_ok 0' get $i /metrics
	done
}

works() {
	expect '200 OK' get $active /readyz
	expect 10.98.0.100/24 ip address show v0
	for i in 0 1; do
		expect 'batches$' status $i
		expect $'\ncallboard_standby_address_ok 1' get $i /metrics
	done
}

address=$'address = "10.98.0.100/24"\ninterface = "v0"'
plug
pair '' "$address"
fails 'on v0: operation not permitted.*standby-address.conf'
pair ,+net_admin "$address"
fails 'announcing.*CAP_NET_RAW'

pair "$(sed -n '/^AmbientCapabilities=/{s/.*=//; s/ *CAP_/,+/g; p}' "$TOP/docs/examples/standby-address.conf" | tr A-Z a-z)" "$address"
works
ip link delete v0
fails 'interface v0'
plug
works
"$PROGRAM" standby switch --broker "ws://127.0.0.1:880$active/ws"
active=$standby
works

pair '' 'on_active = ["false"]'
expect 'standby.on_active: exit status 1' status $active
expect '200 OK' get $active /readyz
