# Scrapes the three nodes of a local cluster or of deploy/docker/compose.yaml. For other nodes, change the targets to
# each node's HTTP port or Redis port.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - alerts.yml

scrape_configs:
  - job_name: kvorum
    # If the nodes have a password, uncomment these lines or start the nodes with --metrics-open:
    # authorization:
    #   credentials_file: /etc/prometheus/kvorum-password
    static_configs:
      - targets: ['localhost:8081', 'localhost:8082', 'localhost:8083']
