// Tests that each sync setting of an Argo CD Application reaches its policy.
import { syncPolicyOf } from '../../../../checkers/repository/argo/argo-sync.ts';
import { configMap, object } from '../../try/objects.ts';

const policyOf = (syncPolicy, finalizers = []) =>
  syncPolicyOf({ metadata: { finalizers }, spec: { syncPolicy } });
const annotated = (annotations) => configMap('a', {}, { annotations });
const withOptions = (options) => annotated({ 'argocd.argoproj.io/sync-options': options });
const plain = configMap('a');
const automated = { prune: true };

it.each([
  [{}, plain, 1, false],
  [{ automated: {} }, plain, 1, false],
  [{ automated }, plain, 1, true],
  [{ automated: { prune: true, enabled: true } }, plain, 1, true],
  [{ automated: { prune: true, enabled: false } }, plain, 1, false],
  [{ automated }, plain, 0, false],
  [{ automated: { prune: true, allowEmpty: true } }, plain, 0, true],
  [{ automated, syncOptions: ['Prune=false'] }, plain, 1, false],
  [{ automated, syncOptions: ['Prune=false'] }, withOptions('Prune=true'), 1, true],
  [{ automated }, withOptions('Replace=true, Prune=confirm'), 1, false],
  [{ automated }, withOptions('Delete=false'), 1, true],
])('whether %j prunes %j beside %d other objects is %j', (syncPolicy, live, count, expected) => {
  expect(policyOf(syncPolicy).prunes(live, count)).toBe(expected);
});

const finalizer = 'resources-finalizer.argocd.argoproj.io';

it.each([
  [[], plain, false],
  [[finalizer], plain, true],
  [[`${finalizer}/background`], plain, true],
  [[finalizer], withOptions('Delete=false'), false],
  [[finalizer], withOptions('Prune=false'), true],
  [[finalizer], annotated({ 'helm.sh/resource-policy': 'keep' }), false],
  [[finalizer], object('apiextensions.k8s.io/v1', 'CustomResourceDefinition')('a'), false],
])(
  'whether a deletion with the finalizers %j cascades to %j is %j',
  (finalizers, live, expected) => {
    expect(policyOf({}, finalizers).deletes(live)).toBe(expected);
  },
);

it.each([
  ['', 'client-side', 'never'],
  ['ServerSideApply=true', 'server-side', 'never'],
  ['Replace=true,ServerSideApply=true', 'replace', 'never'],
  ['Force=true', 'client-side', 'if-immutable'],
  ['Force=true,Replace=true', 'replace', 'always'],
])(
  'the options %j apply an object in the mode %s, and recreate it: %s',
  (options, mode, recreates) => {
    const onApplication = policyOf({ syncOptions: options.split(',') }).applyOptionsOf(plain);
    expect(onApplication).toMatchObject({ mode, recreates });
    expect(policyOf({}).applyOptionsOf(withOptions(options))).toEqual(onApplication);
  },
);
