// Links to the upstream documentation of the terms that lessons use.
const etcd = 'https://etcd.io/docs/v3.6';
const kubernetes = 'https://kubernetes.io/docs';

export const links = {
  etcd: `${etcd}/learning/why/`,
  revision: `${etcd}/learning/data_model/`,
  members: `${etcd}/faq/`,
  failures: `${etcd}/op-guide/failures/`,
  compaction: `${etcd}/op-guide/maintenance/`,
  recovery: `${etcd}/op-guide/recovery/`,
  monitoring: `${etcd}/op-guide/monitoring/`,
  reconfiguration: `${etcd}/op-guide/runtime-configuration/`,
  disks: `${etcd}/op-guide/hardware/`,
  limits: `${etcd}/dev-guide/limit/`,
  guarantees: `${etcd}/learning/api_guarantees/`,
  raft: 'https://raft.github.io/',
  raftPaper: 'https://raft.github.io/raft.pdf',
  admission: `${kubernetes}/reference/access-authn-authz/admission-controllers/`,
  apply: `${kubernetes}/reference/using-api/server-side-apply/`,
  configMap: `${kubernetes}/concepts/configuration/configmap/`,
  controller: `${kubernetes}/concepts/architecture/controller/`,
  deployment: `${kubernetes}/concepts/workloads/controllers/deployment/`,
  encryption: `${kubernetes}/tasks/administer-cluster/encrypt-data/`,
  finalizer: `${kubernetes}/concepts/overview/working-with-objects/finalizers/`,
  label: `${kubernetes}/concepts/overview/working-with-objects/labels/`,
  namespace: `${kubernetes}/concepts/overview/working-with-objects/namespaces/`,
  node: `${kubernetes}/concepts/architecture/nodes/`,
  pod: `${kubernetes}/concepts/workloads/pods/`,
  resourceVersion: `${kubernetes}/reference/using-api/api-concepts/#resource-versions`,
  secret: `${kubernetes}/concepts/configuration/secret/`,
  watch: `${kubernetes}/reference/using-api/api-concepts/#efficient-detection-of-changes`,
} as const;
