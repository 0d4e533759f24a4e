# Prometheus for docker-compose.yml (profile `monitoring`). The `set-up` container writes the target files.
# It is generated from packages/topology. `kubelab env prometheus` prints a configuration for a Prometheus on your machine.
global:
  scrape_interval: 5s
  scrape_timeout: 4s
scrape_configs:
  - job_name: kubelab
    scheme: https
    tls_config:
      ca_file: /pki/ca.crt
      cert_file: /pki/prometheus.crt
      key_file: /pki/prometheus.key
    file_sd_configs:
      - files: [/pki/kubelab.json]
  - job_name: kubelet-resource
    scheme: https
    tls_config:
      ca_file: /pki/ca.crt
      cert_file: /pki/prometheus.crt
      key_file: /pki/prometheus.key
    file_sd_configs:
      - files: [/pki/kubelet-resource.json]
  - job_name: kubelet-cadvisor
    scheme: https
    tls_config:
      ca_file: /pki/ca.crt
      cert_file: /pki/prometheus.crt
      key_file: /pki/prometheus.key
    file_sd_configs:
      - files: [/pki/kubelet-cadvisor.json]
