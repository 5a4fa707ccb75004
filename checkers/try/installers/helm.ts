// Runs the user's Helm, version 3 or 4, for one release. For example, `deploy` first runs `helm
// template` to learn what the chart expects of the cluster, creates stand-ins for what is missing
// (such as CRDs and Namespaces), and then runs `helm install`.
//
// It does not pass --wait, because Helm 4 would wait for custom resources whose operators do not
// run here.
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import type { FilePosition } from '../../../apiserver/apimachinery/manifest-reader.ts';
import { openClient } from '../../../client/transport/http-transport.ts';
import { UsageError } from '../../../runtime/options/flag-parser.ts';
import { quoteArgument } from '../../../runtime/shell/terminal-shell.ts';
import { shorten } from '../../../runtime/text/shorten.ts';
import { readValuesCopies } from '../../repository/helm/chart-files.ts';
import { describeFailedStart } from '../../repository/helm/helm-template.ts';
import { renderChart, type Deployer } from '../../repository/helm/render-chart.ts';
import type {
  AskedApis,
  ChartValues,
  Downloads,
  PulledChart,
} from '../../repository/model/chart.ts';
import type { ReleaseWorkspace } from '../../repository/model/delivery.ts';
import { NotRendered } from '../../repository/model/not-rendered.ts';
import { toSource, type RenderError } from '../../repository/model/rendering.ts';
import type { ChartStore } from '../../repository/downloads/chart-store.ts';
import {
  capabilitiesOf,
  capabilitiesOfCrd,
  isCustomApi,
} from '../../repository/helm/api-versions.ts';
import { asksForCharts, type TrySettings } from '../input/options.ts';
import { reportReading } from '../../repository/files/readings.ts';
import { servedCapabilities } from '../prerequisites/capabilities.ts';
import { provideDeclaredApis, provideStandIns } from '../prerequisites/stand-ins.ts';
import {
  chartNotRefreshedRule,
  sourceNotRenderedRule,
} from '../rules/installation/source-not-rendered.ts';
import type { ToolError } from '../rules/moments.ts';
import type { Trial } from '../trial/trial.ts';
import { commandEnvironment, drive } from './drive.ts';
import {
  deliberateFailure,
  errorOf,
  type TemplateOutput,
} from '../../repository/helm/helm-output.ts';
import type { StepResult } from './step.ts';
import { TemplateFiles } from '../../repository/helm/template-files.ts';

const maxErrorLength = 1500;

/** The temporary files of a run. */
export interface Workspace extends ReleaseWorkspace {
  readonly charts: ChartStore;
}

/** One `helm install` or `helm upgrade`. */
export interface HelmOperation {
  readonly verb: 'install' | 'upgrade';
  /** The directory or archive to give to Helm. */
  readonly chart: string;
  readonly values: ChartValues;
  /** Default: `helm`. */
  readonly deployer?: Deployer;
  /** Further flags, which `helm template` must also accept. */
  readonly flags?: readonly string[];
  /** The flags that `helm template` does not get. */
  readonly deployFlags?: readonly string[];
  /** If set, an earlier output of `helm template` is reused if it had the same digest of chart and values. */
  readonly digest?: string | undefined;
}

const valueFlags = ({ files, set, setString }: ChartValues): string[] => [
  ...files.flatMap((file) => ['--values', file]),
  ...set.flatMap((value) => ['--set', value]),
  ...setString.flatMap((value) => ['--set-string', value]),
];

async function readGitVersion({ kubeconfigPath }: Trial): Promise<string> {
  const client = await openClient(kubeconfigPath);
  try {
    // Safe because the version endpoint has this field.
    return ((await client.json({ path: '/version' })) as { gitVersion: string }).gitVersion;
  } finally {
    client.close();
  }
}

/** Returns `.Capabilities.APIVersions`: what the cluster serves, and what --api-versions adds. */
export const listCapabilities = (trial: Trial, { includesCrds = true } = {}): Set<string> =>
  new Set([
    ...servedCapabilities(trial, { includesCrds }),
    ...trial.settings.apis.filter(isCustomApi).flatMap(capabilitiesOf),
  ]);

/** Helm's errors have no codes. These words show that a template or the values' schema has failed. */
const renderingError = /templates\/|values don't meet/;

const oldHelmCaveat =
  'an upgrade with --reuse-values, and changes to the CRDs in crds/, because both need Helm 3.13 or later';

function reportRefreshFailure(
  trial: Trial,
  { description, refreshFailure }: PulledChart,
  declaration: FilePosition | undefined,
): void {
  if (refreshFailure === undefined) return;
  const message = `the chart is ${description}, because its repository failed: ${refreshFailure}`;
  trial.report(chartNotRefreshedRule, { message, source: toSource(declaration) });
}

/** Lets the report name the version of each chart that a chart or a kustomization depends on. */
export function recordPulledCharts(
  trial: Trial,
  charts: readonly PulledChart[],
  declaration?: FilePosition,
): void {
  for (const chart of charts) {
    trial.pulledDependencies.add(chart.description);
    reportRefreshFailure(trial, chart, declaration);
  }
}

interface ReleaseOptions {
  /** Default: the namespace of the run. */
  readonly namespace?: string;
  readonly downloads: Downloads;
  /** The names of the charts whose values.schema.json lacks its remote parts. */
  readonly partialSchemas: readonly string[];
  /** An old version is installed even if it loses an object, so that its fix can be checked. */
  readonly isOldVersion?: boolean;
}

export class HelmRelease {
  /** The APIs that the templates ask for, and that the cluster lacked at the last deployment. */
  absentApis: readonly string[] = [];
  /** The CRDs that the chart had in `crds/` at the last deployment. */
  directoryCrds: readonly KubeObject[] = [];
  readonly #name: string;
  /** The chart as the user has named it, for messages. An operation's `chart` may be a copy of it. */
  readonly #userChartPath: string;
  readonly #workspace: ReleaseWorkspace;
  /** Finds the user's file for a template that Helm names. */
  readonly #templates: TemplateFiles;
  /** The APIs that the templates look up in `.Capabilities.APIVersions`. */
  readonly #askedApis: AskedApis;
  readonly #namespace: string | undefined;
  readonly #downloads: Downloads;
  readonly #partialSchemas: readonly string[];
  readonly #isOldVersion: boolean;

  constructor(
    name: string,
    userChartPath: string,
    workspace: ReleaseWorkspace,
    askedApis: AskedApis,
    { namespace, downloads, partialSchemas, isOldVersion = false }: ReleaseOptions,
  ) {
    this.#isOldVersion = isOldVersion;
    this.#downloads = downloads;
    this.#namespace = namespace;
    this.#partialSchemas = partialSchemas;
    this.#name = name;
    this.#userChartPath = userChartPath;
    this.#workspace = workspace;
    this.#templates = new TemplateFiles(userChartPath, downloads.declaration);
    this.#askedApis = askedApis;
  }

  /** Provides the CRDs and Namespaces that the chart expects, and then installs or upgrades it. */
  async deploy(trial: Trial, operation: HelmOperation): Promise<StepResult> {
    // Letting Helm fail on what is missing and then retrying would run the chart's hooks twice.
    const { mergeErrors } = await this.#provideMissing(trial, operation);
    if (mergeErrors.length > 0 && !this.#isOldVersion) return { ok: false, errors: mergeErrors };
    const { verb, values, deployFlags = [] } = operation;
    return this.run(trial, [verb, ...this.#argumentsOf(operation), ...deployFlags], values);
  }

  /** Returns the numbers of a version such as `v3.19.0+g3d8990f`. */
  async readVersion(trial: Trial): Promise<{ major: number; minor: number }> {
    const args = ['version', '--short'];
    const { stdout } = await this.#workspace.cache.helmVersions.get('helm', () =>
      this.#spawnHelm(trial, args),
    );
    const [, major, minor] = /(\d+)\.(\d+)/.exec(stdout) ?? [];
    return { major: Number(major), minor: Number(minor) };
  }

  /** Returns the error of a template under `helm upgrade --reuse-values`, from a dry run. */
  async findReuseError(trial: Trial, operation: HelmOperation): Promise<ToolError | undefined> {
    const { major, minor } = await this.readVersion(trial);
    if (major === 3 && minor < 13) {
      trial.stepLog.notChecked.push(oldHelmCaveat);
      return undefined;
    }
    // Only a dry run on the server lets `lookup` find objects.
    const args = ['upgrade', ...this.#argumentsOf(operation), '--reuse-values', '--dry-run=server'];
    const { exitCode, stderr } = await this.#spawnHelm(trial, args);
    const error = errorOf(stderr).replace(/^UPGRADE FAILED: /, '');
    if (exitCode === 0 || !renderingError.test(error)) return undefined;
    const reason = shorten(error.trim(), maxErrorLength).replace(/\s*\n\s*/g, ' ');
    return { message: reason, source: toSource(this.#templates.locateError(error)) };
  }

  /** Runs `helm ARGS`. `values` repeats the values in `args`, only for the advice after a failure. */
  async run(trial: Trial, args: readonly string[], values?: ChartValues): Promise<StepResult> {
    const { exitCode, stderr, isStuck } = await this.#spawnHelm(trial, args);
    if (exitCode === 0) return { ok: true };
    const headline = `helm ${args[0] ?? ''} failed`;
    if (!isStuck)
      return { ok: false, errors: [this.#describeError(trial, headline, stderr, values)] };
    const message = `${headline}: what it waited for could never happen`;
    return { ok: false, errors: [{ type: 'unspecific', message }] };
  }

  /** Renders the chart for a tool such as Argo CD, which applies the objects itself. */
  async template(
    trial: Trial,
    operation: HelmOperation,
    capabilities: ReadonlySet<string> = listCapabilities(trial),
  ): Promise<Pick<TemplateOutput, 'manifests' | 'directoryCrds'> & { errors: RenderError[] }> {
    const {
      manifests,
      directoryCrds,
      readErrors,
      mergeErrors,
      error: text,
    } = await this.#render(trial, operation, capabilities);
    this.directoryCrds = directoryCrds;
    if (text === undefined)
      return { manifests, directoryCrds, errors: [...readErrors, ...mergeErrors] };
    const error = this.#describeError(trial, 'helm template failed', text, operation.values);
    return { manifests: [], directoryCrds: [], errors: [error] };
  }

  #describeError(
    trial: Trial,
    headline: string,
    stderr: string,
    values: ChartValues | undefined,
  ): RenderError {
    let text = errorOf(stderr);
    for (const [file, copy] of this.#workspace.valuesCopies) text = text.replaceAll(copy, file);
    const advice = this.#advise(text, trial.settings, values);
    const lines = [`${headline}: ${shorten(text.trim(), maxErrorLength)}`, ...advice];
    const source = toSource(this.#templates.locateError(text));
    return { type: 'helm', message: lines.join('\n'), fullText: text, source };
  }

  /** Returns advice for an error. Helm's errors have no codes, so this matches their text. */
  #advise(error: string, settings: TrySettings, values: ChartValues | undefined): string[] {
    const { kubernetesVersion, apis } = settings;
    const namespace = this.#namespace ?? settings.namespace;
    if (error.includes('missing in charts/'))
      return [`run: helm dependency build ${quoteArgument(this.#userChartPath)}`];
    if (error.includes('chart requires kubeVersion'))
      return ['to check the chart against a release that it supports, pass --kubernetes-version'];
    if (values === undefined || !renderingError.test(error)) return [];
    const args = [this.#name, this.#userChartPath, ...valueFlags(values)];
    if (namespace !== undefined) args.push('--namespace', namespace);
    if (kubernetesVersion !== undefined) args.push('--kube-version', kubernetesVersion);
    if (apis.length > 0) args.push('--api-versions', apis.flatMap(capabilitiesOf).join());
    const advice = [
      `to see the templates, run: helm template ${args.map(quoteArgument).join(' ')} --debug`,
    ];
    if (this.absentApis.length === 0 || !error.includes(deliberateFailure)) return advice;
    const flag = `--api-versions ${this.absentApis.join()}`;
    return [
      `the templates ask for an API that is absent; if your cluster has it, pass ${flag}`,
      ...advice,
    ];
  }

  #argumentsOf({ chart, values, flags = [] }: HelmOperation): string[] {
    const files = values.files.map((file) => this.#workspace.valuesCopies.get(file) ?? file);
    return [this.#name, chart, ...valueFlags({ ...values, files }), ...flags];
  }

  /**
   * Renders the chart, and creates stand-ins for what it expects. If the chart reads
   * `.Capabilities.APIVersions`, new CRDs may change its output, so this repeats until no API is
   * added. Resolves to the last output.
   */
  async #provideMissing(trial: Trial, operation: HelmOperation): Promise<TemplateOutput> {
    const capabilities = listCapabilities(trial);
    let capabilityCountBefore: number;
    let output: TemplateOutput;
    do {
      capabilityCountBefore = capabilities.size;
      // Errors of rendering are ignored here, because Helm reports them when it deploys the chart.
      output = await this.#render(trial, operation, capabilities);
      const { manifests, directoryCrds } = output;
      this.directoryCrds = directoryCrds;
      const earlyCrds = operation.verb === 'install' ? directoryCrds : [];
      for (const { object, position } of manifests)
        trial.origins.add(object, position, this.#namespaceIn(trial));
      const objects = manifests.map(({ object }) => object);
      await provideStandIns(trial, objects);
      await provideDeclaredApis(trial, objects);
      for (const added of [...servedCapabilities(trial), ...earlyCrds.flatMap(capabilitiesOfCrd)])
        capabilities.add(added);
    } while (this.#askedApis.readsCapabilities && capabilities.size > capabilityCountBefore);
    this.absentApis = this.#askedApis.names.filter((api) => !capabilities.has(api));
    return output;
  }

  #namespaceIn({ settings }: Trial): string {
    return this.#namespace ?? settings.namespace ?? 'default';
  }

  /** Lets the report name the version of each dependency, and each chart that may be outdated. */
  #recordDownloads(trial: Trial): void {
    const { chart = [], declaration, dependencies, outdated } = this.#downloads;
    for (const { description, position, isUnpublished = false } of outdated) {
      const message = `${this.#userChartPath} was rendered with ${description}`;
      trial.report(sourceNotRenderedRule, {
        message,
        source: toSource(position),
        severity: isUnpublished ? 'error' : 'warning',
        needsDownload: true,
        isUnrequested: !asksForCharts(trial.settings),
      });
    }
    recordPulledCharts(trial, dependencies, declaration);
    for (const pulled of [chart].flat()) reportRefreshFailure(trial, pulled, declaration);
  }

  /** Runs `helm template`. The result has no manifests if the chart cannot be rendered. */
  async #render(trial: Trial, operation: HelmOperation, capabilities: ReadonlySet<string>) {
    this.#recordDownloads(trial);
    const { verb, chart, values, flags = [], digest, deployer = 'helm' } = operation;
    const { signal, secrets, partialSchemas } = trial.settings;
    const input = {
      chart: this.#userChartPath,
      prepared: { path: chart, askedApis: this.#askedApis, partialSchemas: this.#partialSchemas },
      name: this.#name,
      namespace: this.#namespaceIn(trial),
      values: readValuesCopies(values, this.#workspace),
      assignments: values,
      flags: [
        ...flags,
        `--include-crds=${!flags.includes('--skip-crds')}`,
        `--is-upgrade=${verb === 'upgrade'}`,
        '--skip-tests',
      ],
      declaration: this.#downloads.declaration,
      digest,
    };
    const output = await renderChart(input, deployer, {
      ...this.#workspace,
      signal,
      secrets,
      partialSchemas,
      env: this.#environmentOf(trial),
      capabilities: { kubeVersion: await readGitVersion(trial), apiVersions: [...capabilities] },
    }).catch((error: unknown) => {
      throw error instanceof NotRendered ? this.#describeMissingHelm(error.message) : error;
    });
    for (const path of output.templateFiles)
      reportReading({ type: 'template', path }, trial.settings.onRead);
    return output;
  }

  #environmentOf(trial: Trial): NodeJS.ProcessEnv {
    return {
      // Helm runs only briefly, and by default spends a fifth of its time collecting garbage.
      GOGC: '400',
      ...commandEnvironment(trial),
      HELM_NAMESPACE: this.#namespaceIn(trial),
      HELM_CACHE_HOME: this.#workspace.directory,
      HELM_DEBUG: 'false',
      // Helm's own rate limit would only slow the run down.
      HELM_QPS: '1000',
      HELM_BURST_LIMIT: '1000',
    };
  }

  /** `isStuck` in the result means that Helm was ended, because it would have waited forever. */
  async #spawnHelm(trial: Trial, args: readonly string[]) {
    const env = this.#environmentOf(trial);
    const output = { type: 'capture' } as const;
    const { end, isStuck } = await drive(trial, ['helm', ...args], { env, output });
    if (end.type === 'exited') return { ...end, isStuck };
    throw this.#describeMissingHelm(describeFailedStart(end));
  }

  #describeMissingHelm(reason: string): Error {
    return new UsageError(
      `${this.#userChartPath} is a chart, but ${reason}; see https://helm.sh/docs/intro/install/`,
    );
  }
}
