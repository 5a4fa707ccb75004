import { podResizeValidator } from '../../../../apiserver/admission/plugins/pod-resize-validator.ts';
import { Release } from '../../../../apiserver/releases/release.ts';
import { lookupsOf, runAdmission } from './admit.ts';

const { getEntry } = lookupsOf({
  'nodes/empty': {},
  'nodes/windows': { metadata: { labels: { 'kubernetes.io/os': 'windows' } } },
});

it.each([
  [
    'empty',
    'NodeCapacity',
    'cpu, requested: 1000, allocatable: 0; memory, requested: 1, allocatable: 0',
  ],
  ['windows', 'UnsupportedPlatform', 'node "windows" is "windows"'],
])(
  'a resize on the node %s is rejected with the cause %s, from 1.36 on',
  async (nodeName, reason, text) => {
    const object = {
      metadata: { generation: 2 },
      spec: { nodeName, overhead: { cpu: '1', memory: '1' } },
    };
    const resize = (minor) =>
      runAdmission(podResizeValidator(getEntry, new Release({ minor })), 'UPDATE pods/resize', {
        object,
        oldObject: {},
      });
    expect((await resize(36)).error.details.causes).toEqual([
      { reason, message: expect.stringContaining(text) },
    ]);
    expect((await resize(35)).verdict).toBe('admitted');
  },
);
