import { parseRequestInfo } from '../../../../apiserver/http/filters/request-info.ts';
import {
  compareFlowSchemas,
  readFlowSchema,
} from '../../../../apiserver/http/flow-control/flow-schema.ts';

const users = {
  ann: { name: 'ann', groups: ['dev', 'ops'] },
  bob: { name: 'bob', groups: [] },
  builder: { name: 'system:serviceaccount:ci:builder', groups: [] },
  builder2: { name: 'system:serviceaccount:ci:builder2', groups: [] },
  foreign: { name: 'system:serviceaccount:ci2:builder', groups: [] },
};
const requests = {
  pod: parseRequestInfo('GET', '/api/v1/namespaces/a/pods/p', ''),
  log: parseRequestInfo('GET', '/api/v1/namespaces/a/pods/p/log', ''),
  allPods: parseRequestInfo('GET', '/api/v1/pods', ''),
  node: parseRequestInfo('DELETE', '/api/v1/nodes/n', ''),
  job: parseRequestInfo('POST', '/apis/batch/v1/namespaces/b/jobs', ''),
  health: parseRequestInfo('GET', '/healthz', ''),
  check: parseRequestInfo('GET', '/healthz/etcd', ''),
  similar: parseRequestInfo('POST', '/healthz2', ''),
};

const user = (name) => ({ kind: 'User', user: { name } });
const group = (name) => ({ kind: 'Group', group: { name } });
const account = (name) => ({ kind: 'ServiceAccount', serviceAccount: { namespace: 'ci', name } });
const anyResource = {
  verbs: ['*'],
  apiGroups: ['*'],
  resources: ['*'],
  namespaces: ['*'],
  clusterScope: true,
};
const anyPath = { verbs: ['*'], nonResourceURLs: ['*'] };
const schemaOf = (spec, name = 'test') => readFlowSchema({ metadata: { name }, spec });

function matchedRequests(...rules) {
  const { matches } = schemaOf({
    rules: rules.map((rule) => ({ subjects: [user('ann')], ...rule })),
  });
  return Object.keys(requests).filter((name) => matches(users.ann, requests[name]));
}

it.each([
  [[user('ann')], ['ann']],
  [[user('dev'), group('ann')], []],
  [[user('*')], Object.keys(users)],
  [[group('*')], Object.keys(users)],
  [
    [group('ops'), user('bob')],
    ['ann', 'bob'],
  ],
  [[account('builder')], ['builder']],
  [[account('*')], ['builder', 'builder2']],
  [[{ ...user('*'), kind: 'Unknown' }], []],
  [[], []],
])('the subjects %j match the users %j', (subjects, expected) => {
  const { matches } = schemaOf({ rules: [{ subjects, resourceRules: [anyResource] }] });
  expect(Object.keys(users).filter((name) => matches(users[name], requests.pod))).toEqual(expected);
});

it.each([
  [{}, ['pod', 'log', 'allPods', 'node', 'job']],
  [{ verbs: ['list', 'create'] }, ['allPods', 'job']],
  [{ apiGroups: [''] }, ['pod', 'log', 'allPods', 'node']],
  [{ apiGroups: ['batch'] }, ['job']],
  [{ resources: ['pods'] }, ['pod', 'allPods']],
  [{ resources: ['pods/log', 'nodes'] }, ['log', 'node']],
  [{ resources: ['pods/*', '*/log'] }, []],
  [{ namespaces: ['*'], clusterScope: false }, ['pod', 'log', 'job']],
  [{ namespaces: ['b'], clusterScope: false }, ['job']],
  [{ namespaces: ['b'] }, ['allPods', 'node', 'job']],
  [{ namespaces: [] }, ['allPods', 'node']],
])('a resource rule that is limited by %j matches %j', (limits, expected) => {
  expect(matchedRequests({ resourceRules: [{ ...anyResource, ...limits }] })).toEqual(expected);
});

it.each([
  [{}, ['health', 'check', 'similar']],
  [{ verbs: ['post'] }, ['similar']],
  [{ nonResourceURLs: ['/healthz'] }, ['health', 'check']],
  [{ nonResourceURLs: ['/livez', '/healthz/*'] }, ['check']],
  [{ nonResourceURLs: ['/healthz/'] }, ['check']],
  [{ nonResourceURLs: ['/health', '/etcd', '/api/*'] }, []],
])('a non-resource rule that is limited by %j matches %j', (limits, expected) => {
  expect(matchedRequests({ nonResourceRules: [{ ...anyPath, ...limits }] })).toEqual(expected);
});

it('a FlowSchema matches if any one rule matches both the user and the request', () => {
  const withVerbs = (rule, ...verbs) => verbs.map((verb) => ({ ...rule, verbs: [verb] }));
  const matched = matchedRequests(
    { subjects: [user('bob')], resourceRules: [anyResource] },
    { resourceRules: withVerbs(anyResource, 'delete', 'create') },
    { nonResourceRules: withVerbs(anyPath, 'put', 'post') },
  );
  expect(matched).toEqual(['node', 'job', 'similar']);
  expect(matchedRequests()).toEqual([]);
});

it.each([
  ['ByUser', ['ann', 'ann', 'ann']],
  ['ByNamespace', ['a', '', '']],
  [undefined, ['', '', '']],
])('the distinguisher %s gives a Pod, a Node and a path the flows %j', (type, expected) => {
  const { distinguish } = schemaOf({ distinguisherMethod: { type } });
  const { pod, node, health } = requests;
  expect([pod, node, health].map((info) => distinguish(users.ann, info))).toEqual(expected);
});

it('FlowSchemas are ordered by their precedence, and then by name', () => {
  const schemas = Object.entries({ c: 10, a: 100, b: 10, d: 10, e: 9 }).map(
    ([name, matchingPrecedence]) => schemaOf({ matchingPrecedence }, name),
  );
  expect(schemas.sort(compareFlowSchemas).map(({ name }) => name)).toEqual([...'ebcda']);
});
