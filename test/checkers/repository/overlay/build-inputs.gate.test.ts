import {
  digestOfRemoteEdits,
  type BuildInputs,
} from '../../../../checkers/repository/overlay/build-inputs.ts';

it.each([
  ['redis', 'redis:7', false],
  ['redis', 'redis:7@sha256:abc', false],
  ['registry.example:5000/redis', 'registry.example:5000/redis', false],
  ['redis', 'redis-exporter:1', true],
  ['registry.example', 'registry.example:5000/redis', true],
])('a new tag for %s beside a local %s may edit a remote base: %s', (name, image, isRemote) => {
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: {}, spec: { containers: [{ image }] } };
  const digestWith = (newTag: string) => {
    const kustomizations = new Map([['.', { images: [{ name, newTag }] }]]);
    return digestOfRemoteEdits({ kustomizations } as unknown as BuildInputs, [pod]);
  };
  expect(digestWith('1') !== digestWith('2')).toBe(isRemote);
});
