# A StatefulSet patch that keeps the pods and their volumes but does not start Kvorum. Use it to run kvorum inspect,
# recover and restore, as described in docs/operations/kubernetes.md.
spec:
  template:
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: kvorum
          command: [sleep, infinity]
          startupProbe: null
          livenessProbe: null
          readinessProbe: null
          lifecycle: null
