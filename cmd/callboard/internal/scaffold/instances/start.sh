#!/bin/sh
# Runs the instances and brokers of this folder until Ctrl-C, or until one of them exits.

instances=@INSTANCES@
brokers=@BROKERS@
callboard=@CALLBOARD@
any_window=@ANY_WINDOW@
all_windows=@ALL_WINDOWS@

# enter_origin NAME changes to the folder of an instance's original .cfg, where Player finds your plug-ins.
enter_origin() {
	case $1 in
	@ORIGINS@
	esac
	cd -- "$folder" && cd -- "$origin"
}

usage="usage: $0                 uses player if it is installed, or else callboard sim
       $0 sim [FLAG...]   uses callboard sim, as in: $0 sim --wander"

say() { printf '%s\n' "$*" >&2; }

case ${1-} in
'') player=$(command -v player) ;;
sim) player= && shift ;;
-h | --help) printf '%s\n' "$usage" && exit 0 ;;
*) say "$usage" && exit 2 ;;
esac

unset CDPATH
cd -P -- "$(dirname -- "$0")" || exit 1
folder=$PWD
command -v "$callboard" >/dev/null || callboard=callboard

# A second start would overwrite the logs of the first.
mkdir -p logs || exit 1
if command -v flock >/dev/null; then
	exec 9>logs/.lock
	flock -n 9 || { say "$0 is already running" && exit 1; }
fi

# On Linux, each process gets its own group, and dies even if this script is killed.
isolate='setsid setpriv --pdeathsig KILL'
$isolate true 2>/dev/null || isolate=
unbuffer='stdbuf -oL'
$unbuffer true 2>/dev/null || unbuffer=

# Processes are listed as NAME:PID.
instance_processes=
broker_processes=

# launch NAME COMMAND... starts a process, and leaves its PID in $!.
launch() {
	log=$folder/logs/$1.log
	shift
	: >"$log"
	$isolate "$@" >>"$log" 2>&1 9>&- &
}

# signal SIGNAL PROCESS signals a process and its descendants.
signal() {
	kill -s "$1" -- "-${2#*:}" 2>/dev/null || kill -s "$1" "${2#*:}" 2>/dev/null
}

is_running() { kill -0 "${1#*:}" 2>/dev/null; }

# stop PROCESS... kills those that have not exited after 6 s.
stop() {
	for process; do signal TERM "$process"; done
	polls=30
	for process; do
		while is_running "$process" && [ $polls -gt 0 ]; do
			sleep 0.2
			polls=$((polls - 1))
		done
		signal KILL "$process"
	done
}

# check exits after a signal, or if a process has exited.
check() {
	for process in $instance_processes $broker_processes; do
		$interrupted && exit 0
		is_running "$process" && continue
		wait "${process#*:}"
		say "${process%:*} exited with status $?; stopping the others. The end of $folder/logs/${process%:*}.log:"
		tail -n 10 "$folder/logs/${process%:*}.log" >&2
		exit 1
	done
}

# await PATTERN NAME... waits until each log has a matching line.
await() {
	pattern=$1
	shift
	for awaited; do
		polls=150
		until grep -Eq "$pattern" "$folder/logs/$awaited.log"; do
			check
			if [ $polls -eq 0 ]; then
				say "$awaited has not reported that it listens after 30 s; see $folder/logs/$awaited.log"
				[ -n "$unbuffer" ] || return # the line may be stuck in Player's buffer
			fi
			sleep 0.2
			polls=$((polls - 1))
		done
	done
	check
}

# await_new_seed NAME waits until the next Stage cannot get the seed of this instance.
# Stage seeds its generator with the current second, just before it prints "[Loading".
await_new_seed() {
	await '\[Loading |^player://|Listening on ports' "$1"
	seeded_by=$(date +%s)
	while [ "$(date +%s)" -le "$seeded_by" ]; do
		sleep 0.1
		check
	done
	sleep 0.02 # Stage reads a clock that may be one tick late
}

# A signal only sets a flag, so that it cannot fall between a launch and its bookkeeping.
interrupted=false
trap 'interrupted=true' INT TERM HUP QUIT PIPE
# The brokers exit first, because they stop their robots.
trap 'stop $broker_processes; stop $instance_processes; wait' EXIT

if [ -n "$player" ]; then
	say "Starting the instances with player ($player), one each second, so that each has its own random seed."
	if ! $all_windows; then
		say "Stage without a window (usegui 0) ignores real time, so commands arrive many steps late."
	fi
	if $any_window && [ -z "${DISPLAY-}" ] && [ "$(uname)" != Darwin ]; then
		say "Stage needs a display for its windows. Without one, use: xvfb-run $0, or: $0 sim"
	fi
else
	say "Starting the instances with callboard sim."
fi
seed=0
previous=
for name in $instances; do
	if [ -n "$player" ]; then
		[ -z "$previous" ] || await_new_seed "$previous"
		previous=$name
		enter_origin "$name" || exit 1
		launch "$name" $unbuffer "$player" "$folder/$name.cfg"
	else
		launch "$name" "$callboard" sim "$name.cfg" --duration 0 --seed $seed "$@"
	fi
	instance_processes="$instance_processes $name:$!"
	seed=$((seed + 1))
done
# If a port is taken, no broker must connect to the server that has it.
await '^player://|Listening on ports' $instances

cd "$folder" || exit 1
for name in $brokers; do
	launch "$name" "$callboard" serve --config "$name.toml"
	broker_processes="$broker_processes $name:$!"
done
await '^https?://' $brokers
for name in $brokers; do grep -E '^https?://' "logs/$name.log"; done
say "Open an address above in a browser. The logs are in $folder/logs. Ctrl-C stops everything."

while :; do
	sleep 0.5
	check
done
