# A Raft group of three members. Push the image of the Containerfile to your registry, name it below, and apply a
# filled-in secret.yaml before this file. Applications connect to the Service "blitzdb" on port 6379.
apiVersion: v1
kind: Service
metadata:
  name: blitzdb
spec:
  selector:
    app.kubernetes.io/name: blitzdb
  ports:
    - {name: client, port: 6379, targetPort: client}
---
# This Service gives each member a name that stays when its pod gets a new IP address.
apiVersion: v1
kind: Service
metadata:
  name: blitzdb-members
spec:
  clusterIP: None
  # A member is ready only after it has reached the others, so their names must resolve before that.
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: blitzdb
  ports:
    - {name: client, port: 6379, targetPort: client}
    - {name: members, port: 16379, targetPort: members}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: blitzdb
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: blitzdb
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: blitzdb
spec:
  serviceName: blitzdb-members
  # Changing this number does not change the membership, and a server that is not in BLITZDB_GROUP refuses to start.
  replicas: 3
  # The founding members wait for each other, so they must start together. Updates still go one pod at a time.
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels:
      app.kubernetes.io/name: blitzdb
  template:
    metadata:
      labels:
        app.kubernetes.io/name: blitzdb
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      # A leader hands over when it receives SIGTERM.
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        runAsUser: 999
        runAsGroup: 999
        fsGroup: 999
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: blitzdb
      containers:
        - name: blitzdb
          image: blitzdb:0.1.2
          ports:
            - {name: client, containerPort: 6379}
            - {name: members, containerPort: 16379}
            - {name: http, containerPort: 8080}
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: BLITZDB_GROUP, value: "blitzdb-0.blitzdb-members,blitzdb-1.blitzdb-members,blitzdb-2.blitzdb-members"}
            - {name: BLITZDB_GROUP_ADDRESS, value: $(POD_NAME).blitzdb-members}
            - {name: BLITZDB_GROUP_SECRET, valueFrom: {secretKeyRef: {name: blitzdb, key: group-secret}}}
            - {name: BLITZDB_GROUP_FORWARD, value: "yes"}
            - {name: BLITZDB_GROUP_REPLICATE_USERS_AND_SCRIPTS, value: "yes"}
            # Cluster and Sentinel clients get endpoints that also work in other namespaces.
            - {name: BLITZDB_CLUSTER_ANNOUNCE_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            - {name: BLITZDB_CLUSTER_ANNOUNCE_HOSTNAME, value: $(POD_NAME).blitzdb-members.$(POD_NAMESPACE).svc}
            - {name: BLITZDB_CLUSTER_PREFERRED_ENDPOINT_TYPE, value: hostname}
            - {name: BLITZDB_REQUIREPASS, valueFrom: {secretKeyRef: {name: blitzdb, key: password}}}
            - {name: BLITZDBCLI_AUTH, valueFrom: {secretKeyRef: {name: blitzdb, key: password}}}
            - {name: BLITZDB_MAXMEMORY, value: 1gb}
            - {name: BLITZDB_HTTP_PORT, value: "8080"}
            # Write "::" if the pods have only IPv6 addresses.
            - {name: BLITZDB_HTTP_BIND, value: 0.0.0.0}
          # /healthz does not depend on the other members, so an outage of the majority restarts nothing.
          startupProbe:
            httpGet: {path: /healthz, port: http}
            periodSeconds: 2
            failureThreshold: 300
          livenessProbe:
            httpGet: {path: /healthz, port: http}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 3
          lifecycle:
            # The member keeps serving until the Service has stopped sending it new connections.
            preStop:
              exec:
                command: [sleep, "5"]
          resources:
            requests: {cpu: "1", memory: 2Gi}
            limits: {memory: 2Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 8Gi}
