apiVersion: batch/v1
kind: Job
metadata: { name: work }
spec:
  template:
    spec:
      restartPolicy: Never
      containers: [{ name: c, image: busybox, command: [sleep, '8'] }]
