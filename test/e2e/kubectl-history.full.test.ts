// Tests historical reads with `frontdesk at`, `log` and `blame`, using kubectl.
import { rm } from 'node:fs/promises';
import { dirname } from 'node:path';
import { runCommand } from '../support/servers/server-process.ts';
import type { Output } from '../support/programs/kubectl.ts';
import { KubectlFixture, type Shell } from './kubectl-fixture.ts';

const crd = `
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: widgets.past.example.com}
spec:
  group: past.example.com
  scope: Namespaced
  names: {plural: widgets, singular: widget, kind: Widget, shortNames: [wd]}
  versions:
  - name: v1
    served: true
    storage: true
    schema:
      openAPIV3Schema:
        type: object
        properties: {spec: {type: object, properties: {size: {type: string, description: How big.}}}}
`;
const widget = `
apiVersion: past.example.com/v1
kind: Widget
metadata: {name: one}
spec: {size: big}
`;

let fixture: KubectlFixture;
let shell: Shell;
let revision = '';
let pastKubeconfig = '';

const frontdesk = (...args: string[]): ReturnType<typeof runCommand> =>
  runCommand([...args, '--kubeconfig', fixture.server.kubeconfigPath]);
/** Runs kubectl with the kubeconfig from `frontdesk at`. */
const kubectlAtRevision = (...args: string[]): Promise<Output> =>
  fixture.kubectl.run(['--namespace', shell.namespace, ...args], '', {
    environment: { KUBECONFIG: pastKubeconfig },
  });

beforeAll(async () => {
  fixture = await KubectlFixture.open();
  shell = await fixture.namespace();
  await shell.feed(crd).ok`apply -f -`;
  await shell.ok`wait --for=condition=established crd/widgets.past.example.com`;
  await shell.ok`create deployment web --image=nginx:1.29`;
  await shell.feed(widget).ok`apply -f -`;
  revision = await shell.ok`get widget one -o jsonpath={.metadata.resourceVersion}`;
  await shell.ok`set image deployment/web nginx=nginx:1.30`;
  await shell.ok`delete widget one`;
  await shell.ok`delete crd widgets.past.example.com`;
  const { stdout } = await frontdesk('at', revision);
  pastKubeconfig = /^export KUBECONFIG=(\S+)\n$/.exec(stdout)?.[1] ?? stdout;
});
afterAll(async () => {
  await rm(dirname(pastKubeconfig), { recursive: true, force: true });
  await fixture.close();
});

describe('kubectl at a past revision', () => {
  it('shows objects as they were', async () => {
    expect((await kubectlAtRevision('get', 'deployment', 'web', '-o', 'wide')).stdout).toContain(
      'nginx:1.29',
    );
    expect((await kubectlAtRevision('describe', 'deployment', 'web')).stdout).toContain(
      'nginx:1.29',
    );
    expect(await shell.ok`get deployment web -o wide`).toContain('nginx:1.30');
  });

  it('serves the CRDs that existed at that revision', async () => {
    expect((await kubectlAtRevision('get', 'wd', 'one', '-o', 'yaml')).stdout).toContain(
      '  size: big\n',
    );
    expect((await kubectlAtRevision('api-resources')).stdout).toContain('past.example.com/v1');
    expect((await kubectlAtRevision('explain', 'widget.spec')).stdout).toContain('How big.');
  });

  it('rejects writes as read-only', async () => {
    const { code, stderr } = await kubectlAtRevision('delete', 'deployment', 'web');
    expect(code).toBe(1);
    expect(stderr).toContain(`revision ${revision} is historical and read-only`);
  });

  it('watches the historical state without later events', async () => {
    const { stdout, stderr } = await kubectlAtRevision(
      'get',
      'deployments',
      '--watch',
      '--output-watch-events',
      '--request-timeout=1s',
    );
    expect(stdout.match(/web/g)).toHaveLength(1);
    expect(stderr).not.toContain('Error');
  });

  it('sends a watch the initial state or the events up to that revision', async () => {
    const path = `/at/${revision}/apis/past.example.com/v1/widgets?watch=1&timeoutSeconds=1`;
    const state = `${path}&sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true`;
    const types = async (url: string): Promise<string[]> =>
      (await shell.ok`get --raw ${url}`).match(/"type":"[A-Z]+"/g) ?? [];
    expect(await types(state)).toEqual(['"type":"ADDED"', '"type":"BOOKMARK"']);
    expect(await types(`${path}&resourceVersion=1`)).toEqual(['"type":"ADDED"']);
    expect(await types(`${path}&resourceVersion=${revision}`)).toEqual([]);
  });

  it('returns to the original kubeconfig with `at now`', async () => {
    const back = await runCommand(['at', 'now', '--kubeconfig', pastKubeconfig]);
    expect(back.stdout).toBe(
      `export KUBECONFIG=${fixture.server.kubeconfigPath}; rm -rf ${dirname(pastKubeconfig)}\n`,
    );
  });

  it('prints the syntax of --shell, and never that of the login shell', async () => {
    const args = ['at', 'now', '--kubeconfig', pastKubeconfig];
    expect((await runCommand(args, { SHELL: '/usr/bin/fish' })).stdout).toMatch(
      /^export KUBECONFIG=/,
    );
    expect((await runCommand([...args, '--shell=cmd'])).stdout).toBe(
      `set "KUBECONFIG=${fixture.server.kubeconfigPath}"\nrmdir /s /q "${dirname(pastKubeconfig)}"\n`,
    );
  });

  it('reports the newest revision if a future one is requested', async () => {
    const { code, stdout, stderr } = await frontdesk('at', '999999');
    expect(code).toBe(1);
    // Printing `false` stops a command after `eval "$(…)" &&` from running on the live cluster.
    expect(stdout).toBe('false\n');
    expect(stderr).toMatch(/revision 999999 is in the future: the current revision is \d+/);
  });
});

describe('the history of an object', () => {
  it('lists changes newest first, with the user, field manager and fields', async () => {
    const { stdout } = await frontdesk('log', 'deploy/web', '-n', shell.namespace);
    expect(stdout).toMatch(
      /^revision \d+ {2}\S+ \S+ {2}updated by kubernetes-admin with kubectl-set\n.*"nginx:1\.29" → "nginx:1\.30"\n\nrevision \d+ .*created by/,
    );
  });

  it('is available for a deleted custom resource through the historical CRD', async () => {
    const { stdout } = await runCommand([
      'log',
      'widget',
      'one',
      '-n',
      shell.namespace,
      '--kubeconfig',
      pastKubeconfig,
    ]);
    expect(stdout).toContain('created by kubernetes-admin');
  });

  it('attributes each line to its last change in blame', async () => {
    const { stdout } = await frontdesk('blame', 'deployment', 'web', '-n', shell.namespace);
    expect(stdout).toMatch(/kubectl-set +- image: nginx:1\.30\n/);
    expect(stdout).toMatch(/kubectl-create +app: web\n/);
  });

  it('can be named by its store key', async () => {
    const byName = await frontdesk('log', 'deployment', 'web', '-n', shell.namespace);
    expect(byName.stdout).toContain('nginx:1.30');
    expect(await frontdesk('log', `/registry/deployments/${shell.namespace}/web`)).toEqual(byName);
    expect((await frontdesk('log', '/registry/namespaces/default')).stdout).toMatch(
      /^revision \d+/,
    );
    expect(await frontdesk('log', '/registry/deployments/')).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('is not the key of an object'),
    });
  });

  it('is reported as missing for an object that never existed', async () => {
    const { code, stderr } = await frontdesk('log', 'cm/nothing');
    expect(code).toBe(1);
    expect(stderr).toMatch(/there is no configmap\/nothing, and was none since revision \d+\n$/);
  });
});
