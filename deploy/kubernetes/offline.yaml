# A patch for the StatefulSet: its pods have their volumes, and run nothing. For kvorum inspect, recover and restore, as
# docs/operations/kubernetes.md says.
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
