apiVersion: example.com/v1
kind: Broker
metadata:
  name: events
spec:
  topics: [orders, payments]
