# A three-server cluster in Kubernetes. Build the image from Containerfile, push it to
# your registry, and put its name in `image:` below. Then run:
#   raftd --new-secrets >secrets
#   kubectl create secret generic raftd --from-file=secrets
#   kubectl apply -f kubernetes.yaml
#   kubectl exec raftd-0 -- raftctl status
# Clients connect to http://raftd:8081 with a token from the secrets file. Once all three
# pods are ready, follow the comment about RAFTD_JOIN below.
#
# For HTTPS (docs/operations.md), add a certificate for raftd and for
# *.raftd-pods.NAMESPACE.svc.cluster.local to the secret, set RAFTD_TLS_CERT, RAFTD_TLS_KEY
# and RAFTD_TLS_CA to its files, and add `scheme: HTTPS` to the three probes. raftctl
# then needs --ca-file, and a --server that the certificate names, such as raftd:8081.
#
# This file has never been run in Kubernetes. tests/e2e/kubernetes.sh reads it and starts
# three real servers as Kubernetes would: with these settings (except the timeouts), in
# the same order, with DNS names that resolve late, and with the permissions that a
# volume has after a remount.
apiVersion: v1
kind: Service
metadata: {name: raftd} # the service for clients; routes only to ready servers
spec:
  selector: {app: raftd}
  ports: [{name: http, port: 8081}]
---
apiVersion: v1
kind: Service
metadata: {name: raftd-pods} # a headless service that gives each pod a DNS name
spec:
  clusterIP: None
  publishNotReadyAddresses: true # a server must reach its peers before it is ready
  selector: {app: raftd}
  ports: [{name: http, port: 8081}, {name: raft, port: 9081}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: raftd}
spec:
  maxUnavailable: 1 # so that `kubectl drain` keeps a majority running
  selector: {matchLabels: {app: raftd}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: raftd}
spec:
  replicas: 3 # scaling does not change the Raft membership: see docs/membership.md
  serviceName: raftd-pods
  podManagementPolicy: Parallel # started alone, raftd-0 would never become ready
  selector: {matchLabels: {app: raftd}}
  template:
    metadata: {labels: {app: raftd}}
    spec:
      enableServiceLinks: false # do not inject variables such as RAFTD_PORT=tcp://...
      # With the container's settings below, this meets the "restricted" Pod Security
      # profile.
      securityContext:
        runAsNonRoot: true
        fsGroup: 65534
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints: # put each pod on a different machine, if possible
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {app: raftd}}
      containers:
        - name: raftd
          image: registry.example/raftd:0.19.2
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          args: [/data/raftd] # raftd rejects /data itself, which other users can write to
          env: # $(NAME) can refer only to a variable defined earlier in this list
            - {name: RAFTD_ID, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: SPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: PODS, value: "raftd-pods.$(SPACE).svc.cluster.local"}
            # [::] accepts IPv6 and IPv4. If your pods have only IPv4, 0.0.0.0 serves plain
            # HTTP faster, and also works on a kernel without IPv6.
            - {name: RAFTD_HADDR, value: "[::]:8081"}
            - {name: RAFTD_RADDR, value: "[::]:9081"}
            - {name: RAFTD_HTTP_ADVERTISE, value: "$(RAFTD_ID).$(PODS):8081"}
            - {name: RAFTD_RAFT_ADVERTISE, value: "$(RAFTD_ID).$(PODS):9081"}
            - {name: RAFTD_SECRETS, value: "/etc/raftd/secrets"}
            # Once the cluster runs, replace RAFTD_PEERS with RAFTD_JOIN and 9081 with 8081
            # here, and apply again. A pod with an empty volume then joins automatically.
            - name: RAFTD_PEERS
              value: "raftd-0.$(PODS):9081,raftd-1.$(PODS):9081,raftd-2.$(PODS):9081"
          startupProbe: {httpGet: {path: /livez, port: 8081}, failureThreshold: 60}
          livenessProbe: {httpGet: {path: /livez, port: 8081}}
          readinessProbe: {httpGet: {path: /readyz, port: 8081}, periodSeconds: 2}
          resources: {requests: {cpu: 100m, memory: 300Mi}} # for sizing, see docs/operations.md
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: secrets, mountPath: /etc/raftd}
      volumes:
        - {name: secrets, secret: {secretName: raftd, defaultMode: 0440}}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
