# The PostgreSQL ports of compose.yaml, which selects one variant of each node by KVORUM_POSTGRES. They are not published
# by default, because a PostgreSQL server on the host would keep the cluster from starting.

services:
  node1: {}
  node1-published:
    ports:
      - "${KVORUM_PUBLISH:-127.0.0.1}:5432:5432"
  node2: {}
  node2-published:
    ports:
      - "${KVORUM_PUBLISH:-127.0.0.1}:5433:5432"
  node3: {}
  node3-published:
    ports:
      - "${KVORUM_PUBLISH:-127.0.0.1}:5434:5432"
