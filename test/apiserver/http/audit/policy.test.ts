import {
  compileAuditPolicy,
  defaultPolicy,
  parseAuditPolicy,
} from '../../../../apiserver/http/audit/policy.ts';
import { parseRequestInfo } from '../../../../apiserver/http/filters/request-info.ts';

const ann = { name: 'ann', groups: ['dev', 'ops'] };
const requests = {
  pod: parseRequestInfo('GET', '/api/v1/namespaces/a/pods/p', ''),
  status: parseRequestInfo('PUT', '/api/v1/namespaces/a/pods/q/status', ''),
  node: parseRequestInfo('DELETE', '/api/v1/nodes/p', ''),
  job: parseRequestInfo('POST', '/apis/batch/v1/namespaces/b/jobs', ''),
  health: parseRequestInfo('GET', '/healthz', ''),
  check: parseRequestInfo('GET', '/healthz/etcd', ''),
};
const all = Object.keys(requests);
const core = (resources, resourceNames = []) => ({ resources: [{ resources, resourceNames }] });
const evaluate = (rule, policy, info = requests.pod) =>
  compileAuditPolicy({ ...policy, rules: [{ level: 'Request', ...rule }] })(ann, info);

it.each([
  [{}, all],
  [{ users: [], userGroups: [], verbs: [], resources: [], namespaces: [] }, all],
  [{ users: ['bob', 'ann'] }, all],
  [{ users: ['dev', '*'] }, []],
  [{ userGroups: ['ops', 'qa'] }, all],
  [{ users: ['ann'], userGroups: ['qa'] }, []],
  [{ verbs: ['get', 'create'] }, ['pod', 'job', 'health', 'check']],
  [{ namespaces: ['a'] }, ['pod', 'status']],
  [{ namespaces: ['', 'b'] }, ['node', 'job']],
  [{ namespaces: ['b'], ...core(['pods']) }, []],
  [{ resources: [{ group: 'apps' }, { group: 'batch' }] }, ['job']],
  [{ resources: [{ group: '*', resources: ['jobs', 'nodes'] }] }, ['node', 'job']],
  [core([]), ['pod', 'status', 'node']],
  [core(['*']), ['pod', 'status', 'node']],
  [core(['pods', 'jobs']), ['pod']],
  [core(['pods/status']), ['status']],
  [core(['*/status']), ['status']],
  [core(['pods/*']), ['pod', 'status']],
  [core(['pods/log', '*/scale', 'nodes/status']), []],
  [core(['*'], ['p']), ['pod', 'node']],
  [core(['pods/*'], ['q', 'r']), ['status']],
  [{ nonResourceURLs: ['*'] }, ['health', 'check']],
  [{ nonResourceURLs: ['/healthz', '/livez'] }, ['health']],
  [{ nonResourceURLs: ['/healthz*'] }, ['health', 'check']],
  [{ nonResourceURLs: ['/healthz/*', '/api/*'] }, ['check']],
])('the audit rule %j matches %j', (rule, expected) => {
  expect(all.filter((name) => evaluate(rule, {}, requests[name]).level !== 'None')).toEqual(
    expected,
  );
});

it.each([
  [undefined, undefined, false],
  [undefined, true, true],
  [false, true, true],
  [true, undefined, true],
  [true, null, true],
  [false, null, false],
  [true, false, false],
])(
  'omitManagedFields of %s in the policy and %s in the rule is %s',
  (ofPolicy, ofRule, expected) => {
    const config = evaluate({ omitManagedFields: ofRule }, { omitManagedFields: ofPolicy });
    expect(config.omitsManagedFields).toBe(expected);
  },
);

it.each([
  [[], [], []],
  [['Panic'], [], ['Panic']],
  [[], ['Panic'], ['Panic']],
  [['RequestReceived'], ['Panic'], ['RequestReceived', 'Panic']],
])('omitStages of %j in the policy and %j in the rule is %j', (ofPolicy, ofRule, expected) => {
  expect(evaluate({ omitStages: ofRule }, { omitStages: ofPolicy }).omitted).toEqual(expected);
});

it.each(['None', 'Metadata', 'RequestResponse'])(
  'the first matching rule sets the level %s',
  (level) => {
    const rules = [{ level: 'Request', users: ['bob'] }, { level }, { level: 'Request' }];
    expect(compileAuditPolicy({ rules })(ann, requests.pod).level).toBe(level);
  },
);

it.each([
  ['/api/v1/namespaces/a/secrets', 'Metadata'],
  ['/api/v1/namespaces/a/configmaps', 'Metadata'],
  ['/api/v1/namespaces/a/serviceaccounts/s/token', 'Metadata'],
  ['/apis/authentication.k8s.io/v1/tokenreviews', 'Metadata'],
  ['/api/v1/namespaces/a/serviceaccounts', 'RequestResponse'],
])('the default policy logs a POST to %s at the level %s', (path, level) => {
  const config = compileAuditPolicy(defaultPolicy)(ann, parseRequestInfo('POST', path, ''));
  expect(config).toEqual({ level, omitted: ['RequestReceived'], omitsManagedFields: false });
});

const minimalPolicy = { apiVersion: 'audit.k8s.io/v1', kind: 'Policy', rules: [{ level: 'None' }] };

it('parseAuditPolicy knows every field of a Policy', () => {
  const omissions = {
    omitStages: ['ResponseStarted', 'ResponseComplete'],
    omitManagedFields: true,
  };
  const rules = [
    {
      level: 'Metadata',
      users: ['a'],
      userGroups: ['b'],
      verbs: ['get'],
      nonResourceURLs: ['*', '/a*'],
    },
    { level: 'Request', namespaces: ['a'], ...core(['pods'], ['p']), ...omissions },
  ];
  const source = JSON.stringify({ ...minimalPolicy, metadata: { name: 'a' }, ...omissions, rules });
  const reports = [];
  const policy = parseAuditPolicy(source, (fields) => reports.push(fields));
  expect([policy(ann, requests.pod).level, reports]).toEqual(['Request', []]);
});

it.each([
  [{ apiVersion: 'audit.k8s.io/v1beta1' }, 'expected a Policy of audit.k8s.io/v1'],
  [{ kind: 'Event' }, 'expected a Policy of audit.k8s.io/v1'],
  [{ rules: [] }, 'the policy has no rules'],
  [{ rules: [{}] }, 'rules[0].level: Required value'],
  [{ rules: [{}, 1] }, 'of type PolicyRule'],
  [{ rules: [{ resources: [1] }] }, 'of type GroupResources'],
  [{ rules: [core([], ['a'])] }, 'rules[0].resources.resourceNames: Invalid value: ["a"]'],
  [{ rules: [{ ...core([]), nonResourceURLs: ['/a'] }] }, 'rules cannot apply to both'],
  [
    { omitStages: ['All'] },
    'omitStages[0]: Invalid value: "All": allowed stages are RequestReceived,ResponseStarted,ResponseComplete,Panic',
  ],
])('parseAuditPolicy rejects %j', (fields, message) => {
  expect(() => parseAuditPolicy(JSON.stringify({ ...minimalPolicy, ...fields }))).toThrow(message);
});
