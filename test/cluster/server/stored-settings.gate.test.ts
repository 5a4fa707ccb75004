// Restarts a server with other values of the flags that shape stored state.
import { X509Certificate } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { readEncryptionConfig } from '../../../apiserver/encryption/index.ts';
import { encryptValue } from '../../../apiserver/encryption/value-transformer.ts';
import { parseFlags } from '../../../cluster/flags/config.ts';
import { flagClasses } from '../../../cluster/flags/flag-classes.ts';
import { startServer } from '../../../cluster/server/server.ts';
import { txnOf } from '../../contracts/operations.ts';
import { runEtcd } from '../../store/etcd-server/running-etcd.ts';
import { EnvtestCertificates } from '../../support/certificates/envtest-certificates.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { ApiClient } from '../../support/clients/api-client.ts';
import { DeferredTimerClock } from '../../support/clocks/deferred-timer-clock.ts';
import { configMap } from '../../support/objects/objects.ts';
import { until } from '../../support/until.ts';
import { expectResultsAt, flagsAt, sharedCases } from './stored-settings.ts';

const inDefault = (plural) => `/api/v1/namespaces/default/${plural}`;
const namesAt = async (api, path) => (await api.get(path)).json.items.map((it) => it.metadata.name);

const cases = {
  ...sharedCases,
  'kubernetes-version': {
    values: ['1.34', '1.33', '1.34'],
    observe: async (api) =>
      (await api.get('/apis/apiregistration.k8s.io/v1/apiservices/v1.resource.k8s.io')).code,
    expected: [404, 200],
  },
  'advertise-address': {
    values: ['192.0.2.1', '192.0.2.2', '192.0.2.3'],
    observe: async (api) =>
      (await api.get(inDefault('endpoints/kubernetes'))).json.subsets[0].addresses,
    expected: [[{ ip: '192.0.2.2' }], [{ ip: '192.0.2.3' }]],
  },
  // Each start gets a free port.
  'secure-port': {
    observe: async (api) =>
      (await api.get(inDefault('endpoints/kubernetes'))).json.subsets[0].ports[0].port -
      api.url.port,
    expected: [0, 0],
  },
  'simulated-nodes': {
    values: ['2', '1', '3'],
    observe: (api) => namesAt(api, '/api/v1/nodes'),
    expected: [['node-1'], ['node-1', 'node-2', 'node-3']],
  },
  'storage-layout': {
    values: ['frontdesk', 'kubernetes', 'frontdesk'],
    observe: async (api) =>
      (await api.get('/inspect/v1/keys?prefix=/registry/services/specs/')).json.keys,
    expected: [[], []],
  },
};

let dir;
beforeEach(() => void (dir = mkdtempSync(join(tmpdir(), 'frontdesk-settings-'))));
afterEach(() => rmSync(dir, { recursive: true, force: true }));

/** Runs a server on the test's data directory until `use` resolves, and returns its log. */
async function withServer(flags, use = () => undefined, deps = {}) {
  const logged = [];
  const log = (message, fields) => logged.push(`${message} ${JSON.stringify(fields)}`);
  const config = parseFlags(['--secure-port=0', `--data-dir=${join(dir, 'data')}`, ...flags]);
  const server = await startServer(config, undefined, { log, ...deps });
  const api = new ApiClient(server.url, server.kubeconfigs.forAdmin());
  try {
    await use(api);
  } finally {
    api.close();
    await server.stop();
  }
  return logged.join('\n');
}

it('each flag that the members of a cluster compare has a case, or stores nothing', () => {
  const testedBelow = ['etcd-prefix', 'encryption-provider-config'];
  // The same code merges these into the ConfigMap of the other --requestheader flags.
  const merged = ['client-ca-file', 'requestheader-uid-headers'];
  const readAtEachStart = [
    /^(anonymous-auth|token-auth-file|enable-bootstrap-token-auth|api-audiences)$/,
    /^(authentication|authorization|oidc|service-account|simulation)-/,
    /admission|toleration|compaction/,
    /^(kubelet|audit|proxy|aggregator|tls)-|request-timeout|test-|automatic-reload/,
    /^(enable-priority-and-fairness|watch-lag)$/,
    /^(allow-privileged|feature-gates|enable-aggregation|event-ttl|controllers|pod-behavior-file)$/,
    /^(quota-backend-bytes|max-request-bytes|max-txn-ops)$/,
    /^(heartbeat-interval|election-timeout|corrupt-check-time)$/,
  ];
  const covered = [...Object.keys(cases), ...testedBelow, ...merged];
  const others = [...flagClasses.mustAgree, ...flagClasses.shouldAgree].filter(
    (flag) => !covered.includes(flag) && !readAtEachStart.some((it) => it.test(flag)),
  );
  expect(others).toEqual([]);
});

it('a changed flag takes effect, or the log reports what stays', async () => {
  const certificates = new EnvtestCertificates(join(dir, 'certificates'));
  await certificates.write();
  const logs = [];
  for (const step of [0, 1, 2]) {
    const flags = Object.entries(flagsAt(cases, step, certificates.directory));
    const args = flags.map(([name, value]) => `--${name}=${value}`);
    logs.push(await withServer(args, (api) => expectResultsAt(cases, step, api)));
  }
  expect(logs[1]).toContain('the store keeps its key layout');
  expect(logs[1]).not.toMatch(/--service-/);
  expect(logs[2]).toMatch(/--service-cluster-ip-range differs.*"stored":"10\.43\.0\.0\/16,/);
  expect(logs[2]).toContain('Services keep node ports outside --service-node-port-range');
  const serving = new X509Certificate(readFileSync(join(dir, 'data/pki/apiserver.crt')));
  expect(serving.checkIP('10.43.0.1')).toBe('10.43.0.1');
}, 120_000);

it('a range of another IP family is reported with its effect on new Services', async () => {
  await withServer([]);
  const log = await withServer(['--service-cluster-ip-range=fd00::/112']);
  expect(log).toContain('New Services that need an IPv6 address fail');
});

describe('another --etcd-prefix', () => {
  it('is refused on the embedded store', async () => {
    await withServer(['--etcd-prefix=/first']);
    await expect(withServer([])).rejects.toThrow('Start this member with --etcd-prefix=/first');
  });

  it('is reported on an external etcd, which several clusters can share', async () => {
    const etcd = await runEtcd();
    onTestFinished(() => etcd.close());
    const flag = `--etcd-servers=${etcd.url}`;
    expect(await withServer([flag])).not.toContain('--etcd-prefix');
    expect(await withServer([flag, '--etcd-prefix=/second'])).toContain('beside another');
  });
});

/** All keys have the same name, as if the file had been generated again. */
const keyOf = (letter) => ({
  aesgcm: { keys: [{ name: 'key1', secret: btoa(letter.repeat(32)) }] },
});
const [key, newKey] = [keyOf('k'), keyOf('n')];
const identity = { identity: {} };

function encryptionFlag(resource, providers) {
  const header = { apiVersion: 'apiserver.config.k8s.io/v1', kind: 'EncryptionConfiguration' };
  const path = join(dir, 'encryption.json');
  const resources = [{ resources: [resource], providers }];
  writeFileSync(path, JSON.stringify({ ...header, resources }));
  return `--encryption-provider-config=${path}`;
}

describe('a server without --encryption-provider-config', () => {
  it('is refused until the last encrypted object has been rewritten', async () => {
    const start = (providers, use) => withServer([encryptionFlag('configmaps', providers)], use);
    const last = configMap('zz-last');
    await withServer([], (api) => api.post(inDefault('configmaps'), configMap('a-plain')));
    await start([key, identity], (api) => api.post(inDefault('configmaps'), last));
    await expect(withServer([])).rejects.toThrow('the store has encrypted objects');
    await start([identity, key], async (api) => {
      for (const item of (await api.get('/api/v1/configmaps')).json.items) {
        const { namespace, name } = item.metadata;
        await api.put(`/api/v1/namespaces/${namespace}/configmaps/${name}`, item);
      }
    });
    await withServer([], async (api) => {
      expect(await namesAt(api, inDefault('configmaps'))).toContain('zz-last');
    });
  });

  it.each(['secrets/default/zz', 'configmaps/a/first'])(
    'is refused if another program has encrypted %s',
    async (path) => {
      const etcd = await runEtcd();
      onTestFinished(() => etcd.close());
      const flag = `--etcd-servers=${etcd.url}`;
      await withServer([flag], (api) =>
        api.post(inDefault('secrets'), { metadata: { name: 'a' } }),
      );
      const value = Buffer.from('k8s:enc:aesgcm:v1:key1:');
      const put = { type: 'put', key: Buffer.from(`/registry/${path}`), value };
      await etcd.member.store.txn({ compare: [], success: [put], failure: [] });
      await expect(withServer([flag])).rejects.toThrow(`such as /registry/${path}`);
      await withServer([flag, encryptionFlag('secrets', [identity])]);
    },
  );
});

describe('a server without a key of its previous start', () => {
  const secret = { metadata: { name: 'a' } };
  const start = (providers, use) => withServer([encryptionFlag('secrets', providers)], use);
  const refusal = 'cannot read, such as /registry/secrets/default/a.';

  it('is refused until the objects of that key have been rewritten', async () => {
    await start([key], (api) => api.post(inDefault('secrets'), secret));
    await expect(start([newKey, identity])).rejects.toThrow(refusal);
    await expect(withServer([encryptionFlag('configmaps', [key])])).rejects.toThrow(refusal);
    await start([newKey, key], (api) => api.put(inDefault('secrets/a'), secret));
    await start([newKey], async (api) => {
      expect(await namesAt(api, inDefault('secrets'))).toEqual(['a']);
    });
  });

  it('is refused if the key came from a reload', async () => {
    const clock = new DeferredTimerClock(5_000);
    const flags = [
      encryptionFlag('secrets', [key]),
      '--encryption-provider-config-automatic-reload',
    ];
    const reloadAndWrite = async (api) => {
      const readMarker = async () =>
        JSON.stringify((await api.get('/inspect/v1/keys?prefix=/registry/.encryption/')).json.keys);
      const before = await readMarker();
      encryptionFlag('secrets', [newKey, key]);
      await until(async () => (await readMarker()) !== before || void clock.pass(5_000));
      await api.post(inDefault('secrets'), secret);
    };
    await withServer(flags, reloadAndWrite, { clock });
    await expect(start([key])).rejects.toThrow(refusal);
  });

  it('keeps its keys at a reload until the objects have been rewritten', async () => {
    const clock = new DeferredTimerClock(5_000);
    const results = [];
    const log = (message, fields) => {
      if (fields?.flag === 'encryption-provider-config') results.push(fields.error ?? message);
    };
    const reload = async (providers) => {
      encryptionFlag('secrets', providers);
      await until(() => results.length > 0 || void clock.pass(5_000));
      return results.pop();
    };
    const rotate = async (api) => {
      await api.post(inDefault('secrets'), secret);
      expect(await reload([newKey])).toContain('lacks the key with which this server writes');
      expect(await reload([newKey, key])).toBe('file reloaded');
      expect(await reload([newKey, identity])).toContain('such as /registry/secrets/default/a.');
      expect((await api.put(inDefault('secrets/a'), secret)).code).toBe(200);
      expect(await reload([newKey])).toBe('file reloaded');
    };
    const flags = [
      encryptionFlag('secrets', [key]),
      '--encryption-provider-config-automatic-reload',
    ];
    await withServer(flags, rotate, { clock, log });
  });

  it('checks custom resources, whose CRDs it does not serve yet', async () => {
    const etcd = await runEtcd();
    onTestFinished(() => etcd.close());
    const startWith = (providers) =>
      withServer([`--etcd-servers=${etcd.url}`, encryptionFlag('*.example.com', providers)]);
    await startWith([newKey, key, keyOf('u')]);
    const keys = await readEncryptionConfig(readFileSync(join(dir, 'encryption.json'), 'utf8'));
    const storeKey = Buffer.from('/registry/example.com/widgets/a');
    const widgetKeys = keys({ group: 'example.com', plural: 'widgets' });
    const value = encryptValue(widgetKeys, Buffer.from('{}'), storeKey);
    await etcd.member.store.txn(txnOf([{ type: 'put', key: storeKey, value }]));
    await startWith([newKey, key]);
    await expect(startWith([key])).rejects.toThrow('such as /registry/example.com/widgets/a.');
  });
});
