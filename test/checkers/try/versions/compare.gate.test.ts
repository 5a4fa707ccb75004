import { readFileSync } from 'node:fs';
import { findDifferences, findLowestRelease } from '../../../../checkers/try/versions/compare.ts';
import { parseRelease } from '../../../../apiserver/releases/release.ts';
import { findUses } from '../../../../checkers/try/versions/find-uses.ts';
import { caseName, probes } from './cases.ts';
import { answersFile } from './observe.ts';

const { answers } = JSON.parse(readFileSync(answersFile, 'utf8'));

const writeOf = (object, isStrict = true) => ({
  object: { apiVersion: object.apiVersion, kind: object.kind, namespace: undefined, name: 'web' },
  uses: findUses(object, object),
  isStrict,
});

describe('the recorded answers', () => {
  const cases = probes.flatMap((probe) =>
    probe.objects.map((object, index) => ({ name: caseName(probe, index), object })),
  );

  it('cover each case', () => {
    expect(Object.keys(answers)).toEqual(cases.map(({ name }) => name));
  });

  function predict(object, release, isStrict) {
    const effects = findDifferences(writeOf(object, isStrict), release).map(({ effect }) => effect);
    if (effects.includes('rejects')) return 'rejected';
    return effects.length > 0 ? 'dropped' : 'kept';
  }

  it.each(['1.30', '1.31', '1.32', '1.33', '1.34', '1.36'])(
    'of %s are those that the rule predicts, with and without strict validation',
    (release) => {
      const predicted = cases.map(({ name, object }) => [
        name,
        ...[false, true].map((isStrict) => predict(object, release, isStrict)),
      ]);
      const recorded = cases.map(({ name }) => {
        const [effect, ...unknownFields] = answers[name][release].split(' ');
        return [name, effect, unknownFields.length > 0 ? 'rejected' : effect];
      });
      expect(predicted.map(String)).toEqual(recorded.map(String));
    },
  );
});

const pod = (spec, container = {}) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  spec: { containers: [{ name: 'app', ...container }], ...spec },
});
const firstOf = (name) => probes.find((probe) => probe.name === name)?.objects[0];
const crdPath =
  'spec.versions[0].schema.openAPIV3Schema.properties.spec.x-kubernetes-validations[0]';

it.each([
  ['1.32 drops spec.hostUsers; it needs 1.33', pod({ hostUsers: false })],
  ['1.31 rejects the unknown field spec.resources; it needs 1.34', pod({ resources: {} })],
  [
    '1.31 rejects "A:B" in spec.containers[0].env[1].name and 1 more like it; it needs 1.32',
    pod({}, { env: [{ name: 'A' }, { name: 'A:B' }, { name: '2FA' }] }),
  ],
  [
    '1.33 drops spec.resourceClaims; it needs 1.34',
    pod({ resourceClaims: [{ name: 'gpu', resourceClaimName: 'gpu' }] }),
  ],
  [
    '1.36 drops spec.containers[0].lifecycle.stopSignal; it needs a feature gate',
    pod({}, { lifecycle: { stopSignal: 'SIGUSR1' } }),
  ],
  [
    `1.33 rejects the CEL function isSemver() in ${crdPath}.rule; it needs 1.34`,
    firstOf('CEL isSemver/1'),
  ],
  [
    `1.31 rejects the unescaped CEL field namespace (write __namespace__) in ${crdPath}.rule; it needs 1.32`,
    firstOf('CEL reserved word'),
  ],
  [
    '1.33 rejects the kind ResourceSlice of resource.k8s.io/v1; it needs 1.34',
    firstOf('resource.v1.Device taints'),
  ],
])('findDifferences says once: %s', (message, object) => {
  const differences = findDifferences(writeOf(object), message.slice(0, 4));
  expect(differences).toMatchObject([{ message, isHarmless: false }]);
});

it.each([
  ['an ordinary Pod', [pod({})], '1.30', undefined],
  ['a value that asks for the default behavior', [pod({ hostUsers: true })], '1.30', undefined],
  [
    'a field that every release drops',
    [
      {
        apiVersion: 'v1',
        kind: 'Node',
        metadata: { name: 'a' },
        spec: { configSource: { configMap: { name: 'a' } } },
      },
    ],
    '1.30',
    undefined,
  ],
  [
    'a field that only a release after the default one keeps',
    [firstOf('core.v1.VolumeProjection clusterTrustBundle')],
    '1.37',
    'Pod web: 1.36 drops spec.volumes[0].projected.sources[0].clusterTrustBundle; it needs 1.37',
  ],
  [
    'the newest of several features',
    [pod({ hostUsers: false }), pod({ hostnameOverride: 'db' })],
    '1.35',
    'Pod web: 1.34 drops spec.hostnameOverride; it needs 1.35',
  ],
  [
    'a harmless value in an unknown field',
    [pod({ securityContext: { supplementalGroupsPolicy: 'Merge' } })],
    '1.31',
    'Pod web: 1.30 rejects the unknown field spec.securityContext.supplementalGroupsPolicy; it needs 1.33',
  ],
])('findLowestRelease considers %s', (_, objects, release, reason) => {
  expect(findLowestRelease(objects.map((object) => writeOf(object)))).toEqual({ release, reason });
});

it.each(['1.31', 'v1.31', '1.31.4', 'v1.31.4-eks-2d5f260', 'v1.31.4+k3s1'])(
  'parseRelease accepts %s',
  (text) => {
    expect(parseRelease(text)).toBe('1.31');
  },
);

it.each(['1.29', '1.38', '1.3', '31', 'latest', ''])(
  'parseRelease gives the range for %j',
  (text) => {
    expect(() => parseRelease(text)).toThrow('expected a release from 1.30 to 1.37');
  },
);
