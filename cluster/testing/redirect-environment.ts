// Makes the clients and programs of a test file reach the test's cluster, or none at all. The user's
// KUBECONFIG is not restored when the cluster stops, because the file's other afterAll hooks, which
// often delete objects, can run after that.
import { devNull } from 'node:os';
import { join } from 'node:path';
import { runInThisContext } from 'node:vm';
import { isolatedEnvironment } from '../../apiserver/kubeconfig/isolated-environment.ts';
import { testClusterVariable } from '../../client/test-isolation.ts';

type Environment = Record<string, string | undefined>;

/** Clients fail on this path and print it. With an empty file, kubectl would try localhost:8080. */
const noKubeconfig = join(devNull, 'testCluster-is-not-running');

/** The kubeconfigs of the running clusters. The one that started last is in effect. */
const kubeconfigPaths: string[] = [];

/** Call it when a cluster is declared, so that it also covers the code before the first hook. */
export function isolateEnvironment(): void {
  if (kubeconfigPaths.length > 0) return;
  restoreAfterJestFile();
  updateEnvironments();
}

/** Returns a function that ends the redirection. */
export function redirectEnvironment(kubeconfigPath: string): () => void {
  kubeconfigPaths.push(kubeconfigPath);
  updateEnvironments();
  return () => {
    kubeconfigPaths.splice(kubeconfigPaths.indexOf(kubeconfigPath), 1);
    updateEnvironments();
  };
}

/** Jest gives each file a copy of `process.env`, but child processes inherit the original. */
// Safe because the expression has this type.
const inheritedEnvironment = (): Environment => runInThisContext('process.env') as Environment;

function updateEnvironments(): void {
  for (const env of new Set([process.env, inheritedEnvironment()])) {
    const isolated = isolatedEnvironment(kubeconfigPaths.at(-1) ?? noKubeconfig, env);
    replaceVariables(env, { ...isolated, [testClusterVariable]: 'true' });
  }
}

function replaceVariables(env: Environment, variables: Environment): void {
  for (const name of Object.keys(env)) if (!(name in variables)) Reflect.deleteProperty(env, name);
  Object.assign(env, variables);
}

/** A Jest worker runs further files, which may not use testCluster. Jest 30 has these handlers. */
function restoreAfterJestFile(): void {
  const handlers: unknown = Reflect.get(globalThis, Symbol.for('EVENT_HANDLERS'));
  if (!Array.isArray(handlers)) return;
  const env = inheritedEnvironment();
  // Only the file's first cluster sees the user's values.
  if (env['KUBECONFIG'] === noKubeconfig) return;
  const original = { ...env };
  handlers.push(({ name }: { readonly name: string }) => {
    if (name === 'teardown') replaceVariables(env, original);
  });
}
