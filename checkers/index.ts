// The checkers' part of the library. The code of a checker is loaded at its first call.
import { asClusterError } from '../cluster/cluster-error.ts';
import type { TestControllerOptions, TestControllerReport } from './test-controller/model/types.ts';
import type { TryRepositoryOptions, TryRepositoryReport } from './try/cases/types.ts';
import type { TryOptions, TryReport } from './try/types.ts';
import type { ValidateOptions, ValidateReport } from './validate/types.ts';

export type {
  CheckerReport,
  Coverage,
  FailOptions,
  Note,
  ObjectName,
  Severity,
  Source,
} from './report.ts';
export type * from './test-controller/model/types.ts';
export type * from './try/cases/types.ts';
export type * from './try/types.ts';
export type * from './validate/types.ts';

/**
 * Checks manifests with the API server's rules, without starting a server, as `frontdesk validate`
 * does. The promise resolves even if an object is invalid or a file cannot be read.
 * @throws ClusterError if an option is invalid.
 * @example
 *   const { diagnostics, errors } = await validateManifests({ paths: 'deploy/' });
 *   expect([...diagnostics, ...errors]).toEqual([]);
 */
export async function validateManifests(options: ValidateOptions): Promise<ValidateReport> {
  const { runValidate } = await import('./validate/run.ts');
  return runValidate(options, (option) => option).catch((error: unknown) => {
    throw asClusterError(error);
  });
}

/**
 * Installs a project in a temporary cluster with simulated nodes, and reports what would break in a
 * real one, as `frontdesk try` does. The promise resolves even if there are findings.
 * @throws ClusterError if an option is invalid, or an Error if a file or a program is missing.
 * @example
 *   const { findings, errors } = await tryInstall({ filename: 'deploy/', namespace: 'shop' });
 *   expect([...findings, ...errors]).toEqual([]);
 */
export async function tryInstall(options: TryOptions): Promise<TryReport> {
  return (await import('./try/run.ts')).tryInstall(options);
}

/**
 * Checks several projects and values files as {@link tryInstall} checks one, in parallel child
 * processes. `.frontdesk.yaml` describes the cluster, and lists the default `paths`. Each project
 * with one values file is a "case". The promise resolves even if a case fails.
 * @throws ClusterError if an option or the configuration file is invalid, or git lacks the
 *   commit of `upgradeFromRef` or `changedSince`.
 * @example
 *   const { cases } = await tryRepository({ paths: 'charts/*', eachValues: 'ci/*-values.yaml' });
 *   expect(cases.filter(({ report }) => !report.ok)).toEqual([]);
 */
export async function tryRepository(
  options: TryRepositoryOptions = {},
): Promise<TryRepositoryReport> {
  return (await import('./try/cases/run-repository.ts')).tryRepository(options);
}

/**
 * Runs a controller through a scenario, first without faults and then with one fault at a time, as
 * `frontdesk test-controller` does. The promise resolves even if there are findings.
 * @throws ClusterError if an option, a manifest or the scenario is invalid.
 * @example
 *   const report = await testController({
 *     filename: 'config/crd',
 *     sample: ['small.yaml', 'large.yaml'],
 *     command: ['node', 'operator.js'],
 *   });
 *   expect(report).toMatchObject({ result: 'passed', findings: [] });
 */
export async function testController(
  options: TestControllerOptions,
): Promise<TestControllerReport> {
  return (await import('./test-controller/library.ts')).testController(options);
}
