import {
  argumentsOf,
  isControllerContainer,
} from '../../../../checkers/test-controller/programs/rules.ts';

it.each([
  [{ program: 'etcd' }, { command: ['/bin/etcd', '-a'], args: ['-b'] }, ['-a', '-b']],
  [{ program: 'etcd' }, { args: ['-b'] }, ['-b']],
  [{ program: './bin/etcd' }, { args: ['etcd', '-b'] }, ['-b']],
  [{ command: ['node', 'a.js'] }, { command: ['/bin/etcd', '-a'], args: ['-b'] }, ['a.js']],
])('argumentsOf gives the rule %j and the container %j the words %j', (rule, container, words) => {
  expect(argumentsOf(rule, container)).toEqual(words);
});

it.each([
  ['db-7f9c', 'manager', true],
  ['db-7f9c', 'proxy', false],
  ['db-server-7f9c', 'manager', false],
])(
  'isControllerContainer for the ReplicaSet %s and the container %s is %s',
  (owner, name, expected) => {
    const plan = { namespace: 'system', deployment: 'db', container: 'manager' };
    const metadata = {
      namespace: 'system',
      labels: { 'pod-template-hash': '7f9c' },
      ownerReferences: [{ name: owner, controller: true }],
    };
    expect(isControllerContainer(plan, { metadata }, { name })).toBe(expected);
  },
);
