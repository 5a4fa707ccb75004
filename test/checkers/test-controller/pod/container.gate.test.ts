import {
  containerArguments,
  findOmittedFlags,
  resolveVariables,
} from '../../../../checkers/test-controller/pod/container.ts';

it.each([
  [['/manager'], ['--leader-elect'], './bin/manager', '--leader-elect'],
  [[], ['serve', '--port=1'], './bin/manager', 'serve --port=1'],
  [['/manager', 'serve'], ['-v=2'], 'go run ./cmd', 'serve -v=2'],
  [['/manager'], ['--a=1', '--b', '2', '--c'], 'manager -a=3 --b=4', '--c'],
  [['/manager'], ['--kubeconfig', '/etc/config', '--master=a', '--c'], 'manager', '--c'],
  [['python3', '-m', 'operator'], ['--debug'], 'python3 operator.py', '--debug'],
  [['node'], ['dist/main.js', '--debug'], 'node main.js', '--debug'],
  [['sh', '-c'], ['exec /manager --a'], './bin/manager', ''],
  [['/bin/bash'], ['-ec', 'exec /manager'], './bin/manager', ''],
])('the command %j with the args %j adds to "%s" the words "%s"', (command, args, user, added) => {
  expect(containerArguments({ command, args }, user.split(' ')).join(' ')).toBe(added);
});

it.each([
  [['python3', 'main.py', '--debug'], ['--a'], 'python3 main.py', ['--debug']],
  [['python3', 'main.py', '--debug'], [], 'python3 main.py --debug', []],
  [['sh', '-c'], ['exec /manager --token="secret" --master=a --b'], 'manager -b', ['--token']],
  [['tini', '--', '/manager'], ['--a'], 'manager', []],
  [['/manager', '--a'], ['--extra=x --y'], 'manager --extra=z', []],
])('the command %j with the args %j leaves "%s" without %j', (command, args, user, flags) => {
  expect(findOmittedFlags({ command, args }, user.split(' '))).toEqual(flags);
});

describe('resolveVariables', () => {
  const pod = { metadata: { name: 'web-1', namespace: 'system' }, spec: { containers: [] } };
  const readData = async (kind, name) =>
    name === 'present' ? new Map([['KEY', Buffer.from(kind)]]) : undefined;
  const resolve = async (container) => (await resolveVariables({ pod, container, readData })).env;
  const secret = (name, key, optional) => ({ secretKeyRef: { name, key, optional } });

  it('resolves each source as a kubelet does, and leaves out reserved names', async () => {
    const limit = (resource, divisor) => ({ resourceFieldRef: { resource, divisor } });
    const container = {
      resources: { limits: { cpu: '1500m', memory: '64Mi' } },
      envFrom: [{ prefix: 'MAP_', configMapRef: { name: 'present' } }],
      env: [
        { name: 'SECRET', valueFrom: secret('present', 'KEY') },
        { name: 'OPTIONAL', valueFrom: secret('absent', 'KEY', true) },
        { name: 'TEXT', value: '$(SECRET) $(LATER)' },
        { name: 'LATER', valueFrom: { fieldRef: { fieldPath: 'status.podIP' } } },
        { name: 'GOMAXPROCS', valueFrom: limit('limits.cpu', '0') },
        { name: 'MEMORY', valueFrom: limit('limits.memory', '1Mi') },
        ...['PATH', 'LD_PRELOAD', 'NODE_OPTIONS', 'KUBECONFIG'].map((name) => ({
          name,
          value: 'x',
        })),
      ],
    };
    expect(await resolve(container)).toEqual({
      HOSTNAME: 'web-1',
      MAP_KEY: 'ConfigMap',
      SECRET: 'Secret',
      TEXT: 'Secret $(LATER)',
      LATER: '127.0.0.1',
      GOMAXPROCS: '2',
      MEMORY: '64',
    });
  });

  it.each([
    ['absent', 'KEY', 'needs Secret system/absent'],
    ['present', 'OTHER', 'needs the key OTHER of Secret system/present'],
  ])('names what is missing for the Secret %s and the key %s', async (name, key, message) => {
    const env = [{ name: 'A', valueFrom: secret(name, key) }];
    await expect(resolve({ env })).rejects.toThrow(message);
  });
});
