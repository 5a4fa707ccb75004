// Tests the lifecycle of a release of Helm's starter chart with the real helm.
import { execFile } from 'node:child_process';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { findProgram } from '../support/programs/kubectl.ts';
import { KubectlFixture } from './kubectl-fixture.ts';

let fixture: KubectlFixture;
let dir: string;
let program: string;
beforeAll(async () => {
  dir = await mkdtemp(join(tmpdir(), 'frontdesk-helm-'));
  program = await findProgram('helm');
  fixture = await KubectlFixture.open();
});
afterAll(async () => {
  await fixture.close();
  await rm(dir, { recursive: true, force: true });
});

/** Runs helm and rejects with its error output if it fails. */
async function helm(...args: readonly string[]): Promise<string> {
  const env = { ...process.env, KUBECONFIG: fixture.server.kubeconfigPath, HOME: dir };
  const { stdout } = await promisify(execFile)(program, [...args], { cwd: dir, env });
  return stdout;
}

/** A CRD whose default is a list of untyped objects, as in the MetalLB and Gateway API charts. */
const crd = `
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: shelves.shop.example.com }
spec:
  group: shop.example.com
  scope: Namespaced
  names: { kind: Shelf, plural: shelves }
  versions:
    - name: v1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec:
              type: object
              properties:
                items:
                  type: array
                  default: [{ name: book, tags: [{ colour: red }] }]
                  items: { type: object, x-kubernetes-preserve-unknown-fields: true }
`;

describe('helm', () => {
  it('installs, upgrades, rolls back and uninstalls a chart', async () => {
    await helm('create', 'shop');
    await mkdir(join(dir, 'shop/crds'), { recursive: true });
    await writeFile(join(dir, 'shop/crds/shelves.yaml'), crd);
    const installed = await helm('install', 'shop', 'shop', '-n', 'market', '--create-namespace');
    expect(installed).toContain('STATUS: deployed');
    const { ok } = fixture.cluster;
    const replicas = 'jsonpath={.spec.replicas}';
    expect(await ok`get all,serviceaccount -n market -o name`).toBe(
      'service/shop\ndeployment.apps/shop\nserviceaccount/default\nserviceaccount/shop\n',
    );
    expect(await ok`get crd -o name`).toContain('shelves.shop.example.com');
    await helm('upgrade', 'shop', 'shop', '-n', 'market', '--set', 'replicaCount=3');
    expect(await ok`get deployment shop -n market -o ${replicas}`).toBe('3');
    await helm('rollback', 'shop', '1', '-n', 'market');
    expect(await ok`get deployment shop -n market -o ${replicas}`).toBe('1');
    const history = await helm('history', 'shop', '-n', 'market', '-o', 'json');
    expect(JSON.parse(history)).toMatchObject([
      { revision: 1, status: 'superseded' },
      { revision: 2, status: 'superseded' },
      { revision: 3, status: 'deployed' },
    ]);
    expect(await helm('list', '-A', '-q')).toBe('shop\n');
    await helm('uninstall', 'shop', '-n', 'market');
    const left = await ok`get all,secret,serviceaccount -n market -o name`;
    expect(left).toBe('serviceaccount/default\n');
  });
});
