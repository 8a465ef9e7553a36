# `make` alone lists the targets.
# Everything is pure Go: only the race detector needs a C compiler.
export CGO_ENABLED = 0
# Builds, linters, tests and the go commands that tests start use the same flags, so each
# package is compiled once. Targets that build a release turn -buildvcs back on.
# The tag minimal leaves out the plot library's back ends for PDF, EPS and TeX.
export GOFLAGS := $(strip -buildvcs=false -trimpath -tags=minimal $(filter-out -buildvcs=false -trimpath -tags=minimal,$(shell $(or $(GO),go) env GOFLAGS)))

export GO ?= go
FUZZTIME ?= 30s
SOAK_TIME ?= 60m
SEEDS_FOR ?= 60s
SEED     ?= 1
BIN     := build/callboard
SOURCES := Makefile go.mod go.sum bridge clients cmd docs internal player sim subscribe worlds

.DEFAULT_GOAL := help
PLATFORMS := linux/amd64 linux/arm64 linux/arm windows/amd64 darwin/arm64 darwin/amd64
DEB_ARCH ?= $(shell dpkg --print-architecture 2>/dev/null)
DEB      ?= build/callboard_$(DEB_ARCH).deb

.PHONY: help demo quick build binaries deb check compat race test test-system bench compare fuzz soak lint setup

help: ## list the targets
	@sed -n 's/^\([a-z-]*\):.*## \(.*\)/  make \1\t\2/p' Makefile | expand -t 20

demo: ## run simulated robots, a broker and the web UI in one process
	@[ -x $(BIN) ] && [ -z "$$(find $(SOURCES) -newer $(BIN) -print -quit)" ] || $(MAKE) --no-print-directory quick
	@exec $(BIN) demo

# Half the time of a build where nothing has been compiled yet: not optimized,
# and without the packages that only the benchmarks and plots need. As many
# packages at a time as there are processors, each compiled by one thread, takes
# a tenth less than what go build does by itself.
quick:
	@echo "building $(BIN); the first time takes one to three minutes on two cores" >&2
	GOGC=400 GOMAXPROCS=1 $(GO) build -p "$$(getconf _NPROCESSORS_ONLN)" -trimpath -tags quick,nethttpomithttp2,urfave_cli_no_docs -gcflags='all=-N -l' -ldflags='-s -w' -o $(BIN) ./cmd/callboard

build: ## build/callboard
	GOGC=400 $(GO) build -trimpath -buildvcs=auto -o $(BIN) ./cmd/callboard

binaries: ## build/callboard-OS-ARCH, static, for each platform
	@set -e; for platform in $(PLATFORMS); do \
		os=$${platform%/*}; arch=$${platform#*/}; case $$os in windows) suffix=.exe;; *) suffix=;; esac; \
		echo build/callboard-$$os-$$arch$$suffix; \
		GOOS=$$os GOARCH=$$arch $(GO) build -trimpath -buildvcs=auto -ldflags='-s -w' -o build/callboard-$$os-$$arch$$suffix ./cmd/callboard; \
	done

deb: build ## build/callboard_ARCH.deb, for DEB_ARCH (amd64, arm64, armhf)
	@cmd/callboard/debian/build $(BIN) $(DEB_ARCH) $(DEB)

# Seeds are fixed, so that a failure is caused by the change under test. No result is cached.
# The compiler and the linker are faster with fewer garbage collections; the tests keep the default.
GO_TEST = RAPID_SEED=$(SEED) $(GO) run ./cmd/callboard/internal/tools/testreport -skips '$(ALLOWED_SKIPS)' $(REPORT_FLAGS) -- \
	$(GO) test -json -toolexec 'env GOGC=400' -vet=off -count 1 -timeout 40m -p $(TEST_JOBS)
TEST_JOBS ?= $(shell echo $$(( $$(getconf _NPROCESSORS_ONLN) + 1 )))

BROKER_E2E  := ./bridge/internal/e2e
COMMAND_E2E := ./cmd/callboard/internal/e2e

# The long scenarios of the extensions, which only make test-system runs.
EXTENSIONS := $(BROKER_E2E)/rules $(BROKER_E2E)/failover $(BROKER_E2E)/ros $(BROKER_E2E)/releases ./bridge/internal/stress/... \
	$(COMMAND_E2E)/extensions $(COMMAND_E2E)/ros ./cmd/callboard/internal/experiments/experiment

# These packages take longest. They start first, and the others use the CPU meanwhile.
SLOWEST        := $(COMMAND_E2E)/mainjob $(BROKER_E2E)/mainjob ./clients/conformance ./cmd/callboard/internal/bench
SLOWEST_SYSTEM := $(COMMAND_E2E)/manual ./bridge/internal/stress/matrixtest ./clients/conformance ./clients/web $(COMMAND_E2E)/extensions

# The tests that make test has run in full. An edit of a source, test or page outdates the list.
COMPLETE := build/complete-tests.txt

test: REPORT_FLAGS = -complete $(COMPLETE)
test: build ## units, and the main job end to end; needs only Go, and installs nothing
	@rm -f $(COMPLETE)
	packages=$$($(GO) list ./... | grep -vxF "$$($(GO) list $(EXTENSIONS))") && \
		CALLBOARD_BINARY='$(abspath $(BIN))' $(GO_TEST) -short $(SLOWEST) $$packages

test-system: setup build lint ## all other tests, the linters and make race; installs their tools
	@# Build nats-server now, or each package that needs it would compile it at the same time.
	GOGC=400 $(GO) tool -n nats-server >/dev/null
	@[ -f $(COMPLETE) ] && [ -z "$$(find $(SOURCES) testdata *.md -type f -newer $(COMPLETE) -print -quit)" ] || rm -f $(COMPLETE)
	tests=$$(.ci/system-tests $(COMPLETE) $(SLOWEST_SYSTEM) $(EXTENSIONS)) && CALLBOARD_BINARY='$(abspath $(BIN))' CALLBOARD_SEEDS_FOR=$(SEEDS_FOR) \
		$(GO_TEST) $$tests
	@$(MAKE) --no-print-directory race

check: lint test ## the linters, then make test

compat: ## check for incompatible changes since the last release
	@$(GO_TEST) ./cmd/callboard/internal/tools/compat

CONCURRENT := player/client bridge/recording/replay bridge/extensions/ros/roslive player/server clients/go bridge/extensions/nats/pool bridge/gateway \
	bridge/robots/poses internal/testing/rig bridge/link bridge/node bridge/node/internal/... bridge/extensions/standby/pair bridge/push bridge/extensions/ros/rosgraph \
	bridge/recording/recorder bridge/robots bridge/link/multicast/socket cmd/callboard/internal/experiments/lockstep

race: ## the concurrent packages with the race detector (needs a C compiler)
	CGO_ENABLED=1 $(GO_TEST) -race -parallel 3 -skip TestUsedByAnotherModule $(addprefix ./,$(CONCURRENT))

setup: ## list the tools that make test-system lacks, and install them
	@.ci/setup gcc libc6-dev git chromium lintian iproute2 nginx promtool bzip2 fish zsh \
		groff-base clang-tidy-22 libboost-dev libssl-dev nlohmann-json3-dev \
		pinned:python pinned:node pinned:staticcheck pinned:actionlint pinned:golicenses

lint: ## gofmt and go vet; staticcheck, ruff, mypy, ESLint, tsc and clang-tidy on new files; actionlint
	@out=$$(gofmt -l .); if [ -n "$$out" ]; then echo "not formatted (run gofmt -w):"; echo "$$out"; exit 1; fi
	GOGC=400 $(GO) vet ./...
	@GOGC=200 .ci/lint/run

build/nats-server: go.mod
	$(GO) build -o $@ github.com/nats-io/nats-server/v2

bench: build build/nats-server ## Go benchmarks, then callboard bench
	@.ci/setup mosquitto libnorm-dev libboost-dev libssl-dev nlohmann-json3-dev
	$(GO) test -run '^$$' -bench . -benchmem $$($(GO) list ./... | grep -v /scaletest)
	$(GO) test -run '^$$' -bench . -benchtime 1x -timeout 1h ./bridge/internal/stress/scaletest
	$(BIN) bench match
	$(BIN) bench push
	$(BIN) bench direct
	$(BIN) bench multicast
	$(BIN) bench roam
	$(BIN) bench sim
	$(BIN) bench tasks
	$(BIN) bench engine

compare: ## REF=COMMIT: alternate that commit with the working tree, and print ratios
	@.ci/setup mosquitto valgrind
	@$(GO) run ./cmd/callboard/internal/tools/compare $(FLAGS) -- "$$REF"

fuzz: ## every fuzz target for FUZZTIME each
	@set -e; for file in $$(grep -rl --include='*_test.go' '^func Fuzz' . | sort); do \
		dir=$$(dirname $$file); \
		for target in $$(sed -n 's/^func \(Fuzz[A-Za-z0-9_]*\)(.*/\1/p' $$file); do \
			echo "== $$dir $$target"; \
			$(GO) test -run '^$$' -fuzz "^$$target$$" -fuzztime $(FUZZTIME) -fuzzminimizetime 10x $$dir; \
		done; \
	done

soak: setup build build/nats-server ## long random tests with fresh seeds, for SOAK_TIME (60m)
	@.ci/setup nftables
	@BIN=$(BIN) SOAK_TIME=$(SOAK_TIME) .ci/soak
