replicas: 2
message: hello from Helm
probePath: /healthz
