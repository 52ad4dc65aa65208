#!/usr/bin/env bash
# Manages this directory's containers with start, stop, status, logs and the other subcommands of scripts/cluster.sh.
CLUSTER_DEPLOY=kalamdb exec "$(dirname "${BASH_SOURCE[0]}")/../../scripts/cluster.sh" --docker "$@"
