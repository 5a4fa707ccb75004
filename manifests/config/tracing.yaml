# For --tracing-config-file.
apiVersion: apiserver.config.k8s.io/v1
kind: TracingConfiguration
endpoint: localhost:4317 # OTLP over gRPC, without TLS
samplingRatePerMillion: 100
