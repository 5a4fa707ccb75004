// The table that says which tier runs each test file. Each tier includes those above it:
//
//   quick   `npm test`. It needs only Node.js, and takes at most two minutes on two cores.
//   gate    `.ci/run`, which each change must pass. It takes at most 40 minutes.
//   full    `.ci/run --full`, before a release.
//
// A new file is in the gate unless a row says otherwise. Tests of data safety, fencing,
// confinement, access control and the hiding of Secrets stay there, however long they take.
import { readdirSync } from 'node:fs';
import picomatch from 'picomatch';
import { fromRoot } from '../scripts/project.mjs';

/** The first row that matches decides. A pattern leaves out `test/` and `.test.ts`. */
export const tierTable = [
  {
    tier: 'full',
    reason: 'They repeat what shorter tests check, with more or larger inputs.',
    patterns: [
      'abandoned-work/all.long',
      'apiserver/admission/many-quotas.long',
      'apiserver/http/{large-defaults,slow-readers,transport/http2}.long',
      'apiserver/kinds/{long-lists,prototype-names}.long',
      'apiserver/patch/managed-fields/large-objects.long',
      'apiserver/rest/error-size.long',
      'cli/{command-table,lsp/typing,watch-commands}.long',
      'cluster/aggregator/aggregated-client.long',
      'controllers/{bulk-delete,custom-resource-yielding,workloads/pod-limit}.long',
      'e2e/{damaged-manifests,kubectl-history,limits}.long',
      'runtime/{concurrency-limiter,file-descriptors}.long',
    ],
  },
  {
    tier: 'full',
    reason: 'They run `try` or `test-controller` many times, each with its own cluster.',
    patterns: [
      'checkers/test-controller/{advice,all-faults,first-run,kopf,recovery,verdicts}.long',
      'checkers/test-controller/{pod/toys,programs/sweep,test-controller}.long',
      'checkers/try/{charts,gitops,helm-charts,inputs,origins,phases}.long',
      'checkers/try/cases/{base,changed-files,fresh-installation,run-repository}.long',
      'checkers/try/downloads/{remote-charts,version-tags}.long',
      'checkers/try/gitops/{deliveries,flux-and-helm,flux-cli,given-repositories}.long',
      'checkers/try/rules/{charts-and-overlays,examples}.long',
      'client/controller/whole-controllers.long',
    ],
  },
  {
    tier: 'full',
    reason: 'They are further comparisons with real programs, of which the gate has a sample.',
    patterns: [
      'checkers/try/versions/served.long',
      'cli/{commands/apply-preview,commands/kubectl-commands,output/json-path}.long',
      'client/real-apiserver.long',
      'contracts/etcd.long',
      'differential/{controllers/controllers,crd-versions,garbage-collection,upgrades}.long',
      'e2e/{etcdctl/etcdctl-streaming,kubectl-installed,real-etcd-kubectl}.long',
      '{e2e/real-kubelet-streams,support/programs/real-kubelet}.long',
      'playground/shell/{etcdctl,etcdctl-without-quorum}.long',
    ],
  },
  {
    tier: 'full',
    reason: 'They follow whole guides, lessons and installations.',
    patterns: [
      'browser/{debugger,lessons,playground-*,report,site}.long',
      'cli/{command-help,learn,learn-membership}.long',
      'console/lessons/{challenges,detours,walk}.long',
      'docs/{alerts,guides,hung-disk,recovery}.long',
      'e2e/{install,package}.long',
      'editors/*.long',
    ],
  },
  {
    tier: 'gate',
    reason: 'They start other programs.',
    patterns: [
      'apiserver/http/{proxy/subresource-proxy,transport/http2-adapter}',
      'apiserver/rest/write-preconditions',
      'checkers/test-controller/{input/samples,run/actions,sweep}',
      'checkers/validate/{code-examples,inputs}',
      'client/{bundling,index}',
      'cluster/{aggregator/aggregator,server/serving/etcd-listener,tracing/exporter}',
      'cluster/server/certs/disclose-ca',
      'cluster/testing/redirect-environment',
      'runtime/{git-ignore,v8-code-cache}',
      'store/backend/zeroed-page',
      'store/{auth/long-names,backend/address-space,backend/full-disk,data-dir,upgrade/*}',
    ],
  },
  {
    tier: 'gate',
    reason: 'They would take `npm test` beyond two minutes.',
    patterns: [
      '**/*.long',
      'apiserver/{auth/authentication/oidc,releases}/*',
      'apiserver/{crd/conversion-webhook,schema/mutations,webhook-client/webhook-client}',
      'apiserver/http/{audit,request-body,response/watch-stream,response/yaml-body}',
      'apiserver/http/transport/{connection-limit,listener,websocket}',
      'apiserver/rest/{manifest-fuzz,write-yielder,yaml-worker-client}',
      'client/{diagnostics/root-causes,list-watch/informer-faults}',
      'cluster/{releases,test-controls/*}',
      'runtime/net/download',
      'store/{backend/file-check,backup/bbolt,member/cluster*}',
      'store-simulation/simulation',
    ],
  },
  {
    tier: 'gate',
    reason: 'They replay or generate thousands of cases, of which quick tests have examples.',
    patterns: [
      'apiserver/{apimachinery/yaml/writer,auth/authorization/rbac/policy-rule}',
      'apiserver/{cel/environment,cel/types,crd/validation/schema,kinds/built-in-kinds}',
      'apiserver/{patch/managed-fields/field-set-cache,storage/cache/equivalence}',
      'apiserver/{apimachinery/json/json,kinds/partial-reads,patch/json-patch}',
      'apiserver/schema/{defaults,protobuf/encode,regex/re2}',
      'client/{diagnostics/check-file,manifests/manifest-errors}',
      'contracts/{client,key-value-store}',
      'differential/rules/rules',
      'store/{consensus/raft/safety,etcd-server/codec}',
      'store-simulation/lasting-conditions',
    ],
  },
  {
    tier: 'gate',
    reason: 'They send bursts or large bodies, or start a server for each of many tests.',
    patterns: [
      'apiserver/admission/{policies,webhooks,webhooks/dispatcher}',
      'apiserver/admission/{inputs,policies/validating-policies}',
      'apiserver/auth/{authentication/token-webhook,authorization/rbac/rbac-authorizer}',
      'apiserver/auth/authentication/{oidc,request-header,service-account}',
      'apiserver/http/{lists,metrics/endpoint,openapi,openapi/openapi-v2,response,watch}',
      'apiserver/http/{filters/impersonate,filters/limits,transport/http2}',
      'apiserver/{encryption/encryption,http/filters/authenticate,http/trace}',
      'apiserver/rest/{admission-request,crd-precondition,size-limits,update-pipeline}',
      'apiserver/rest/{conversion/*,local-watch,offline-validator,omitted-defaults}',
      'apiserver/rest/subresources/{binding,proxy-targets,subresources,token-request}',
      'apiserver/rest/verbs/{apply,create,delete-collection,list,patch}',
      'apiserver/{rest/local-client,storage/cache/cache-watcher}',
      'checkers/test-controller/input/read-scenario',
      'client/{api-client,controller/run-controllers,transport/http-transport}',
      'cluster/{server/options,server/simulated-addresses,start-cluster}',
      'cluster/server/{auth/service-account-keys,storage-backend/no-leader-timeout}',
      'controllers/garbage-collector/{aggregated-informers,garbage-collector}',
      'runtime/net/tls-options',
      'store/{auth/admin,auth/cluster,state/long-writes,windows}',
      'store/consensus/{cluster,replica}',
      'store/etcd-server/{http/gateway,pipelining,server,services/range-stream,stream-gate}',
      'store/member/{health,heap-alarm,reset}',
    ],
  },
  {
    tier: 'gate',
    reason: 'They take about a second or more each, and quicker tests cover their layer.',
    patterns: [
      'apiserver/admission/plugins/{resource-quota/resource-quota,service-account}',
      'apiserver/apimachinery/{json/member-reader,json/metadata-offsets,long-strings}',
      'apiserver/{cel/logical,crd/custom-resource-strategy,pki/pki,schema/zero-values}',
      'apiserver/http/{audit/audit-event,flow-control/endpoints,large-integers,odd-values}',
      'apiserver/kinds/{certificates/pod-certificate-request,core/service/allocation}',
      'apiserver/rest/{field-rules,long-strings}',
      'checkers/validate/{load-schemas,settings}',
      'client/{apply/force-apply,controller/controller,diagnostics/fixes,http-backend}',
      'cluster/server/{certs/kubeconfig-file,certs/rotation,flags}',
      'imports',
      'runtime/net/{http1-pipelining,listen}',
      'store/{backend/lmdb-backend,backup/restore,consensus/peers/peers,trace}',
      'store/etcd-server/{services/election-service,unary-call}',
      'store/member/{health-stalls,publish-attributes}',
    ],
  },
  {
    tier: 'quick',
    reason: 'They test the server, the store and the client, with a sample of each other layer.',
    patterns: [
      '{apiserver,client,cluster,contracts,runtime,store,store-simulation}/**',
      'checkers/{live,test-controller}/**',
      'checkers/repository/{model/reader,secrets}',
      'checkers/validate/{*,baseline/move-finder}',
      '{cli/command-name,console/event-buffer,playground/channel,simulation/timing}',
      'controllers/{admission-policy-status,garbage-collector/*}',
      'differential/rules/*',
      'docs/{configuration-files,facts,links}',
      'e2e/smoke',
      '*',
    ],
  },
  { tier: 'gate', reason: 'This is the default.', patterns: ['**'] },
];

/** Returns a function that tells whether a path from the repository root matches a pattern. */
export const matcherOf = (patterns) => {
  const isMatch = picomatch(patterns);
  return (file) => isMatch(file.slice('test/'.length, -'.test.ts'.length));
};

/** Returns the files that each tier adds, as paths from the repository root. */
export function groupTestFiles() {
  const rows = tierTable.map(({ tier, patterns }) => ({ tier, matches: matcherOf(patterns) }));
  const tiers = { quick: [], gate: [], full: [] };
  for (const name of readdirSync(fromRoot('test'), { recursive: true })) {
    const file = `test/${name.replaceAll('\\', '/')}`;
    if (file.endsWith('.test.ts')) tiers[rows.find(({ matches }) => matches(file)).tier].push(file);
  }
  return tiers;
}
