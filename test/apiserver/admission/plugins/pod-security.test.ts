// Tests the Pod Security Standards against messages recorded from kube-apiserver, and the namespace
// labels that apply them.
import { readFileSync } from 'node:fs';
import {
  formatViolations,
  formatStandard,
  findViolations,
  type Level,
} from '../../../../apiserver/admission/plugins/pod-security/levels.ts';
import type { JsonObject } from '../../../../apiserver/apimachinery/kube-object.ts';
import { runToCompletion } from '../../../../apiserver/apimachinery/incremental.ts';
import { testCluster } from '../../../../cluster/testing/index.ts';

const file = new URL('../pod-security.json', import.meta.url);
const { specs, answers } = JSON.parse(readFileSync(file, 'utf8')) as {
  specs: Record<string, JsonObject>;
  answers: Record<string, Record<string, string>>;
}; // Safe because the fixture was recorded in this format.

const standards = Object.keys(answers).map((text) => {
  const [level = '', version = ''] = text.split(':');
  const minor = Number(version.replace('v1.', ''));
  // Safe because the fixture contains only valid levels.
  return { level: level as Level, version: minor };
});

it.each(standards)('matches kube-apiserver for level $level, version $version', (standard) => {
  const recorded = answers[formatStandard(standard)] ?? {};
  const ours = Object.keys(recorded).map((name) => {
    const spec = specs[name] ?? {};
    return [name, formatViolations(runToCompletion(findViolations({ spec }, standard)))];
  });
  expect(Object.fromEntries(ours)).toEqual(recorded);
});

it('allows a Pod in a user namespace to run as root from 1.35 on', () => {
  const titles = (level: Level, version: number | undefined, hostUsers: boolean): string[] =>
    runToCompletion(
      findViolations({ spec: { ...specs['userns'], hostUsers } }, { level, version }),
    ).map(({ title }) => title);
  const asRoot = ['runAsNonRoot != true', 'runAsUser=0'];
  expect(titles('baseline', undefined, false)).toEqual([]);
  expect(titles('baseline', 34, false)).toEqual(['procMount']);
  expect(titles('restricted', undefined, false)).toEqual(['procMount']);
  expect(titles('restricted', 34, false)).toEqual(['procMount', ...asRoot]);
  expect(titles('restricted', undefined, true)).toEqual(['procMount', ...asRoot]);
});

it('checks seccomp annotations only before 1.19', () => {
  const annotations = {
    'seccomp.security.alpha.kubernetes.io/pod': 'runtime/default',
    'container.seccomp.security.alpha.kubernetes.io/c': 'unconfined',
    'container.seccomp.security.alpha.kubernetes.io/other': 'unconfined',
  };
  const pod = { metadata: { annotations }, spec: { containers: [{ name: 'c' }] } };
  const detailsAt = (version: number): string =>
    formatViolations(runToCompletion(findViolations(pod, { level: 'baseline', version })));
  expect(detailsAt(18)).toBe(
    'seccompProfile (forbidden annotation container.seccomp.security.alpha.kubernetes.io/c="unconfined")',
  );
  expect(detailsAt(19)).toBe('');
});

it('yields between checks for a Pod with thousands of containers', () => {
  const containers = Array.from({ length: 5_000 }, (_, i) => ({ name: `c${i}`, image: 'i' }));
  const steps = findViolations(
    { spec: { containers } },
    { level: 'restricted', version: undefined },
  );
  let count = 0;
  while (steps.next().done !== true) count++;
  expect(count).toBeGreaterThan(10);
});

describe('a namespace', () => {
  const cluster = testCluster({}, { afterAll, beforeAll, beforeEach });
  const label = 'pod-security.kubernetes.io/';
  const apiVersion = 'v1';
  const namespace = (labels: Record<string, string>) => ({
    apiVersion,
    kind: 'Namespace',
    metadata: { name: 'team', labels },
  });
  const metadata = { name: 'a', namespace: 'team' };
  const spec = { containers: [{ name: 'c', image: 'i:1' }] };
  const pod = { apiVersion, kind: 'Pod', metadata, spec };
  const warnings = async (write: (onWarning: (text: string) => void) => Promise<unknown>) => {
    const received: string[] = [];
    await write((text) => received.push(text));
    return received;
  };

  it('rejects Pods that violate its level and warns about workloads that would create them', async () => {
    const client = cluster.client();
    await client.create(namespace({ [`${label}enforce`]: 'restricted' }));
    await expect(client.create(pod)).rejects.toMatchObject({
      code: 403,
      message: expect.stringMatching(
        /^pods "a" is forbidden: violates PodSecurity "restricted:lat/,
      ),
    });
    const old = { ...metadata, annotations: { 'security.alpha.kubernetes.io/sysctls': 'a=b' } };
    const rejectionWarnings = warnings((onWarning) =>
      client.create({ ...pod, metadata: old }, { onWarning }).catch(() => undefined),
    );
    expect(await rejectionWarnings).toEqual([
      expect.stringContaining('use the "sysctls" field instead'),
    ]);
    const labels = { app: 'a' };
    const template = { metadata: { labels }, spec };
    const deployment = {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata,
      spec: { selector: { matchLabels: labels }, template },
    };
    const received = await warnings((onWarning) => client.create(deployment, { onWarning }));
    const warning = expect.stringMatching(/^would violate PodSecurity "restricted:latest"/);
    expect(received).toEqual([warning]);
    expect(await warnings((onWarning) => client.patch(deployment, {}, { onWarning }))).toEqual([
      warning,
    ]);
  });

  it('warns about existing Pods when its level is raised', async () => {
    const client = cluster.client();
    const created = await client.create(namespace({}));
    await client.create(pod);
    await client.create({ ...pod, metadata: { ...metadata, name: 'b' } });
    const stricter = { metadata: { labels: { [`${label}enforce`]: 'restricted' } } };
    const received = await warnings((onWarning) => client.patch(created, stricter, { onWarning }));
    expect(received).toEqual([
      'existing pods in namespace "team" violate the new PodSecurity enforce level "restricted:latest"',
      'a (and 1 other pod): allowPrivilegeEscalation != false, unrestricted capabilities, runAsNonRoot != true, seccompProfile',
    ]);
  });

  it('with a raised level lets existing Pods be ungated but rejects an image change', async () => {
    const client = cluster.client();
    const created = await client.create(namespace({}));
    await client.create({ ...pod, spec: { ...spec, schedulingGates: [{ name: 'a.b/queue' }] } });
    await client.patch(created, { metadata: { labels: { [`${label}enforce`]: 'restricted' } } });
    const started = { spec: { nodeSelector: { zone: 'a' }, schedulingGates: null } };
    expect(await client.patch(pod, started)).toMatchObject({
      spec: { nodeSelector: { zone: 'a' } },
    });
    const other = { spec: { containers: [{ name: 'c', image: 'i:2' }] } };
    await expect(client.patch(pod, other, { type: 'strategic' })).rejects.toMatchObject({
      code: 403,
    });
  });

  it('is rejected if its label names an unknown level', async () => {
    await expect(
      cluster.client().create(namespace({ [`${label}enforce`]: 'strict' })),
    ).rejects.toThrow('must be one of privileged, baseline, restricted');
  });
});
