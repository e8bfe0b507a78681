# The replicas divide the work by Leases. If one fails, the other takes over its part after 35 seconds.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: copyhold
  namespace: copyhold-system
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: copyhold
      app.kubernetes.io/component: manager
  template:
    metadata:
      labels:
        app.kubernetes.io/name: copyhold
        app.kubernetes.io/component: manager
    spec:
      serviceAccountName: copyhold
      priorityClassName: copyhold
      # No user ID is set, because OpenShift assigns its own. Elsewhere, the image's user applies.
      securityContext:
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - weight: 100
            podAffinityTerm:
              topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  app.kubernetes.io/name: copyhold
                  app.kubernetes.io/component: manager
      containers:
      - name: manager
        image: copyhold
        args:
        - run
        - --default-service-account=copyhold-system/distributor
        - --may-impersonate=copyhold-system/copyhold
        - --may-impersonate=copyhold-accounts/*
        - --may-impersonate=*/copyhold-runner
        - --admission-service=copyhold-system/copyhold-admission:443
        - --admission-listen=:9443
        ports:
        - name: admission
          containerPort: 9443
        - name: health
          containerPort: 8080
        livenessProbe:
          httpGet:
            path: /healthz
            port: health
          periodSeconds: 10
          timeoutSeconds: 5
          failureThreshold: 6
        readinessProbe:
          httpGet:
            path: /readyz
            port: health
          periodSeconds: 5
          timeoutSeconds: 5
        # There is no CPU limit, because a throttled controller can lose its Leases.
        resources:
          requests:
            cpu: 100m
            memory: 256Mi
          limits:
            memory: 1Gi
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities:
            drop: [ALL]
        volumeMounts:
        - name: tmp
          mountPath: /tmp
      # The TLS library reads the webhook's private key from a temporary file. A memory volume keeps that file off the
      # disk.
      volumes:
      - name: tmp
        emptyDir:
          medium: Memory
          sizeLimit: 16Mi
