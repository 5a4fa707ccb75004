# Services, endpoints, policies and ways in: valid, with as many fields as go together. Each field is then left out, emptied and given wrong values.
apiVersion: v1
kind: Service
metadata:
  name: probe
  labels:
    app: web
  annotations:
    a: b
spec:
  type: NodePort
  selector:
    app: web
  clusterIP: 10.0.3.4
  clusterIPs:
    - 10.0.3.4
  ipFamilies:
    - IPv4
  ipFamilyPolicy: SingleStack
  externalTrafficPolicy: Local
  internalTrafficPolicy: Cluster
  sessionAffinity: ClientIP
  sessionAffinityConfig:
    clientIP:
      timeoutSeconds: 10
  externalIPs:
    - 1.2.3.4
  publishNotReadyAddresses: true
  ports:
    - name: a
      port: 80
      targetPort: http
      nodePort: 30100
      protocol: TCP
      appProtocol: http
    - name: b
      port: 81
      targetPort: 8080
---
apiVersion: v1
kind: Service
metadata:
  name: probe
  labels:
    app: web
  annotations:
    a: b
spec:
  type: ExternalName
  externalName: a.b
---
apiVersion: v1
kind: Service
metadata:
  name: probe
  labels:
    app: web
  annotations:
    a: b
spec:
  type: LoadBalancer
  ports:
    - port: 1
  loadBalancerSourceRanges:
    - 1.0.0.0/8
  loadBalancerClass: a/b
  allocateLoadBalancerNodePorts: false
  healthCheckNodePort: 30200
  externalTrafficPolicy: Local
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: probe
  labels:
    app: web
  annotations:
    a: b
spec:
  ingressClassName: x
  defaultBackend:
    service:
      name: a
      port:
        number: 80
  tls:
    - hosts:
        - a.b
      secretName: s
  rules:
    - host: '*.a.b'
      http:
        paths:
          [
            { path: /x, pathType: Prefix, backend: { service: { name: a, port: { name: http } } } },
            {
              path: /y,
              pathType: Exact,
              backend: { resource: { apiGroup: g, kind: K, name: 'n' } },
            },
          ]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: probe
  labels:
    app: web
  annotations:
    a: b
spec:
  podSelector:
    matchLabels:
      app: web
  policyTypes:
    - Ingress
    - Egress
  ingress:
    - from:
        - { ipBlock: { cidr: 10.0.0.0/8, except: [10.1.0.0/16] } }
        - { podSelector: { matchLabels: { app: web } }, namespaceSelector: {} }
      ports:
        - { protocol: TCP, port: 80, endPort: 90 }
  egress:
    - to:
        - { podSelector: {} }
      ports:
        - { port: x }
---
apiVersion: networking.k8s.io/v1
kind: IngressClass
metadata:
  name: probe
  labels:
    app: web
  annotations:
    a: b
spec:
  controller: a.b/c
  parameters:
    apiGroup: g
    kind: K
    name: 'n'
    scope: Namespace
    namespace: x
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata:
  name: probe
  labels:
    app: web
  annotations:
    a: b
addressType: IPv4
endpoints:
  - addresses:
      - 10.1.2.3
    conditions:
      ready: true
    hostname: h
    nodeName: 'n'
    zone: z
    hints:
      forZones:
        - { name: z }
ports:
  - name: a
    port: 80
    protocol: TCP
    appProtocol: http
---
apiVersion: v1
kind: Endpoints
metadata:
  name: probe
  labels:
    app: web
  annotations:
    a: b
subsets:
  - addresses:
      - ip: 10.1.2.3
        hostname: h
    ports:
      - name: a
        port: 80
