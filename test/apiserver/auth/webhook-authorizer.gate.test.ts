// Tests webhook authorization, AuthorizationConfiguration and ABAC.
import { EventEmitter, once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { request } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { LogLine } from '../../../cluster/index.ts';
import { start } from '../../support/servers/cluster-in-process.ts';
import { DeferredTimerClock } from '../../support/clocks/deferred-timer-clock.ts';
import { ApiClient } from '../../support/clients/api-client.ts';
import { configmaps, TestServer } from '../../support/servers/running-server.ts';
import { certificateRequest } from '../../support/certificates/certificate-request.ts';
import {
  startAccessWebhook,
  type AccessWebhook,
  type AccessReviewSpec,
} from '../../support/mock-servers/access-webhook.ts';

const maps = { apiVersion: 'v1', kind: 'ConfigMap' };
let dir = '';
let webhook: AccessWebhook;

beforeAll(async () => {
  dir = mkdtempSync(join(tmpdir(), 'frontdesk-'));
  webhook = await startAccessWebhook(dir);
});
afterAll(async () => {
  await webhook.close();
  rmSync(dir, { recursive: true });
});

const yes = { allowed: true, reason: 'so be it' };
const unknown = { allowed: false };

const configOf = (webhooks: readonly object[], ...others: readonly object[]): string => {
  const path = join(dir, `config-${Math.floor(performance.now() * 1000)}.json`);
  writeFileSync(path, textOf(webhooks, ...others));
  return path;
};
const textOf = (webhooks: readonly object[], ...others: readonly object[]): string =>
  JSON.stringify({
    apiVersion: 'apiserver.config.k8s.io/v1',
    kind: 'AuthorizationConfiguration',
    authorizers: [
      ...webhooks.map((more, index) => ({
        type: 'Webhook',
        name: `w${index}`,
        webhook: {
          timeout: '3s',
          subjectAccessReviewVersion: 'v1',
          failurePolicy: 'Deny',
          matchConditionSubjectAccessReviewVersion: 'v1',
          connectionInfo: { type: 'KubeConfigFile', kubeConfigFile: webhook.kubeconfig },
          ...more,
        },
      })),
      ...others,
    ],
  });

describe('a webhook', () => {
  it('receives selectors, has its decisions cached and is followed by RBAC', async () => {
    webhook.respond = ({ user }) => (user === 'anna' ? yes : unknown);
    const cluster = await start({
      authorizationMode: ['Webhook', 'RBAC'],
      authorizationWebhookConfigFile: webhook.kubeconfig,
      authorizationWebhookVersion: 'v1',
    });
    const options = { labelSelector: 'a in (b,c)', fieldSelector: 'metadata.namespace=x' };
    for (let times = 0; times < 3; times++) await cluster.client('anna').list(maps, options);
    const received = webhook.specs.filter(({ user }) => user === 'anna');
    expect(received).toEqual([
      {
        user: 'anna',
        groups: ['system:authenticated'],
        resourceAttributes: {
          verb: 'list',
          version: 'v1',
          resource: 'configmaps',
          fieldSelector: {
            requirements: [{ key: 'metadata.namespace', operator: 'In', values: ['x'] }],
          },
          labelSelector: { requirements: [{ key: 'a', operator: 'In', values: ['b', 'c'] }] },
        },
      },
    ]);
    await expect(cluster.client('otto').list(maps)).rejects.toMatchObject({ code: 403 });
  });

  it('that denies a request ends the authorizer chain', async () => {
    webhook.respond = () => ({ allowed: false, denied: true, reason: 'never' });
    const always = { type: 'AlwaysAllow', name: 'all' };
    const cluster = await start({ authorizationConfig: configOf([{}], always) });
    const denial = { message: expect.stringContaining('at the cluster scope: never') };
    await expect(cluster.client('anna').list(maps)).rejects.toMatchObject(denial);
    // The denial also holds if the response has no kind and failurePolicy is NoOpinion.
    webhook.includesKind = false;
    const other = await start({
      authorizationConfig: configOf([{ failurePolicy: 'NoOpinion' }], always),
    });
    await expect(other.client('anna').list(maps)).rejects.toMatchObject(denial);
    webhook.includesKind = true;
  });

  it('that sends a malformed denial is not skipped', async () => {
    webhook.respond = () => ({ denied: 'true' });
    const always = { type: 'AlwaysAllow', name: 'all' };
    const cluster = await start({ authorizationConfig: configOf([{}], always) });
    await expect(cluster.client('anna').list(maps)).rejects.toMatchObject({
      message: expect.stringContaining('cannot unmarshal string into field status.denied'),
    });
  });

  it('is called only if its match conditions are true', async () => {
    webhook.respond = () => yes;
    const matchConditions = [
      { expression: 'has(request.resourceAttributes)' },
      { expression: "request.user == 'anna' && !('x' in request.groups)" },
    ];
    const cluster = await start({ authorizationConfig: configOf([{ matchConditions }]) });
    expect((await cluster.client('anna').list(maps)).items).toBeDefined();
    await expect(cluster.client('otto').list(maps)).rejects.toMatchObject({ code: 403 });
  });

  it('is shared fairly when one user sends many requests', async () => {
    webhook.respond = () => yes;
    const cluster = await start({ authorizationConfig: configOf([{ timeout: '30s' }]) });
    const listMany = (label: string, length: number): readonly Promise<unknown>[] =>
      Array.from({ length }, (_, at) =>
        cluster.client('otto').list(maps, { labelSelector: `${label}=${at}` }),
      );
    await Promise.all(listMany('connected', 64));
    const before = webhook.specs.length;
    await Promise.all([...listMany('a', 300), cluster.client('anna').list(maps)]);
    const received = webhook.specs.slice(before).map(({ user }) => user);
    expect(received.filter((user) => user === 'otto')).toHaveLength(300);
    expect(received.indexOf('anna')).toBeLessThan(100);
  });

  it('charges a SubjectAccessReview to the requester, not to the user under review', async () => {
    webhook.respond = () => yes;
    const cluster = await start({ authorizationConfig: configOf([{ timeout: '30s' }]) });
    const review = (at: number): Promise<unknown> =>
      cluster.client('otto').create({
        apiVersion: 'authorization.k8s.io/v1',
        kind: 'SubjectAccessReview',
        spec: {
          user: 'anna',
          resourceAttributes: { verb: 'get', resource: 'pods', name: `${at}` },
        },
      });
    await review(0);
    const before = webhook.specs.length;
    webhook.respond = () => undefined;
    for (let at = 1; at <= 64; at++) review(at).catch(() => undefined);
    while (webhook.specs.length < before + 64) await new Promise(setImmediate);
    webhook.respond = () => yes;
    expect((await cluster.client('anna').list(maps)).items).toBeDefined();
  });

  it('call is canceled, and its seat released, when the client disconnects', async () => {
    const server = await TestServer.start([
      `--authorization-config=${configOf([{ timeout: '30s' }])}`,
    ]);
    const received = new Promise<void>((resolve) => {
      webhook.respond = ({ user }) => {
        if (user !== 'system:anonymous') return yes;
        resolve();
        return undefined;
      };
    });
    const sent = request(server.options(configmaps, { method: 'POST', asAdmin: false }));
    sent.on('error', () => undefined).end('{}');
    await received;
    const isInFlight = async (): Promise<boolean> =>
      !/inflight_requests\{request_kind="mutating"\} 0/.test(
        (await server.request('/metrics')).text,
      );
    expect(await isInFlight()).toBe(true);
    sent.destroy();
    while (await isInFlight());
    await server.stop();
  });

  it('that times out is handled according to its failurePolicy', async () => {
    webhook.respond = () => undefined;
    const always = { type: 'AlwaysAllow', name: 'all' };
    const quick = { timeout: '50ms' };
    const open = { ...quick, failurePolicy: 'NoOpinion' };
    const lenient = await start({ authorizationConfig: configOf([open], always) });
    expect((await lenient.client('anna').list(maps)).items).toBeDefined();
    const strict = await start({ authorizationConfig: configOf([quick], always) });
    await expect(strict.client('anna').list(maps)).rejects.toMatchObject({
      code: 500,
      message: expect.stringContaining('context deadline exceeded'),
    });
  });
});

it('CSR auto-approval sends the extra values of the requester to the webhook', async () => {
  const node = 'system:node:n1';
  const received = new Promise<AccessReviewSpec>((resolve) => {
    webhook.respond = (spec) => {
      if (JSON.stringify(spec).includes('selfnodeclient')) resolve(spec);
      return yes;
    };
  });
  const cluster = await start({ authorizationConfig: configOf([{ timeout: '30s' }]) });
  const api = await ApiClient.fromKubeconfig(cluster.url, cluster.kubeconfigPath);
  const signerName = 'kubernetes.io/kube-apiserver-client-kubelet';
  const { request } = certificateRequest(node, 'system:nodes');
  const created = await api.post(
    '/apis/certificates.k8s.io/v1/certificatesigningrequests',
    {
      metadata: { name: 'n1' },
      spec: { request, signerName, usages: ['digital signature', 'client auth'] },
    },
    { headers: { 'Impersonate-User': node, 'Impersonate-Extra-Scopes': 'few' } },
  );
  api.close();
  expect(created.code).toBe(201);
  expect(await received).toMatchObject({ user: node, extra: { scopes: ['few'] } });
});

it('reloads a changed configuration file and ignores an invalid one', async () => {
  const logEvents = new EventEmitter();
  const path = configOf([], { type: 'AlwaysDeny', name: 'none' });
  const log = ({ message }: LogLine): void => void logEvents.emit(message);
  const lookEveryMs = 5_000;
  const clock = new DeferredTimerClock(lookEveryMs);
  const cluster = await start({ authorizationConfig: path, log, clock });
  const list = () => cluster.client('anna').list(maps);
  await expect(list()).rejects.toMatchObject({ code: 403 });
  const wasRead = once(logEvents, 'file reloaded');
  writeFileSync(path, textOf([], { type: 'AlwaysAllow', name: 'all' }));
  clock.pass(lookEveryMs);
  await wasRead;
  expect((await list()).items).toBeDefined();
  const isWrong = once(logEvents, 'failed to reload file');
  writeFileSync(path, textOf([], { type: 'AlwaysDeny' }));
  clock.pass(lookEveryMs);
  await isWrong;
  expect((await list()).items).toBeDefined();
});

it('ABAC authorizes according to its policy file', async () => {
  const path = join(dir, 'policies.jsonl');
  const apiVersion = 'abac.authorization.kubernetes.io/v1beta1';
  const spec = { user: 'anna', namespace: '*', resource: 'configmaps', apiGroup: '*' };
  const policy = { apiVersion, kind: 'Policy', spec: { ...spec, readonly: true } };
  writeFileSync(path, `# reading\n${JSON.stringify(policy)}\n{"user":"otto"}\n`);
  const cluster = await start({ authorizationMode: ['ABAC'], authorizationPolicyFile: path });
  const map = { ...maps, metadata: { name: 'a' } };
  expect((await cluster.client('anna').list(maps)).items).toBeDefined();
  await expect(cluster.client('anna').create(map)).rejects.toMatchObject({
    message: expect.stringContaining('No policy matched.'),
  });
  expect(await cluster.client('otto').create(map)).toBeDefined();
  writeFileSync(path, '{"user":"otto","readonly":"true"}');
  await expect(
    start({ authorizationMode: ['ABAC'], authorizationPolicyFile: path }),
  ).rejects.toThrow('line 1: json: cannot unmarshal string into field readonly of type bool');
  writeFileSync(path, '{"user":');
  await expect(
    start({ authorizationMode: ['ABAC'], authorizationPolicyFile: path }),
  ).rejects.toThrow('line 1: ');
});

it.each([
  [{ timeout: '1m' }, 'authorizers[0]: timeout: must be > 0s and <= 30s'],
  [{ failurePolicy: 'Perhaps' }, 'failurePolicy: expected NoOpinion or Deny'],
  [{ matchConditions: [{ expression: 'request.usr' }] }, "undefined field 'usr'"],
  [{ matchConditions: [{ expression: '1' }] }, 'must evaluate to bool but got int'],
  [{ conections: {} }, 'unknown field "authorizers[0].webhook.conections"'],
])('a configuration with %j fails startup', async (more, message) => {
  await expect(start({ authorizationConfig: configOf([more]) })).rejects.toThrow(message);
});
