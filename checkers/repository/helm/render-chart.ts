// Renders a chart as its deployer would. Only this file chooses the arguments of `helm template`.
import { basename, join } from 'node:path';
import { stringifyJson } from '../../../apiserver/apimachinery/json/json.ts';
import { isJsonObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { decodeText, type FilePosition } from '../../../apiserver/apimachinery/manifest-reader.ts';
import type { Capabilities, ChartValues, PreparedChart } from '../model/chart.ts';
import type { RenderContext } from '../model/delivery.ts';
import { digestOf } from '../model/render-cache.ts';
import type { HelmResult, HelmRun } from '../model/rendering.ts';
import { parseFields, readText, type SourceField } from '../files/source-files.ts';
import { hasChangedSince, listChartFiles } from './chart-files.ts';
import { deliberateFailure, parseTemplateOutput, type TemplateOutput } from './helm-output.ts';
import { runHelmTemplate, type HelmContext } from './helm-template.ts';
import { parseSetFlags } from './set-values.ts';
import { TemplateFiles } from './template-files.ts';

const deployers = {
  helm: { asksCluster: true, flags: [] },
  flux: { asksCluster: true, flags: ['--skip-tests'] },
  // These two apply the output of `helm template`, which claims APIs that the cluster may lack:
  // https://github.com/argoproj/argo-cd/issues/7291
  'argo-cd': { asksCluster: false, flags: ['--skip-tests'] },
  kustomize: { asksCluster: false, flags: [] },
} as const;

/** The tool that turns a chart into objects of a cluster. */
export type Deployer = keyof typeof deployers;

/** One chart with one set of values. */
export interface ChartInput extends Pick<HelmRun, 'chart' | 'values'> {
  readonly prepared: Pick<PreparedChart, 'path' | 'askedApis' | 'partialSchemas'>;
  /** The name of the release. */
  readonly name: string;
  readonly namespace: string;
  readonly assignments?: Pick<ChartValues, 'set' | 'setString'>;
  /** The options of the release, such as --no-hooks. */
  readonly flags?: readonly string[];
  /** The object that has had the chart pulled, where its templates are placed. */
  readonly declaration?: FilePosition | undefined;
  /** The digest of the chart's files. With it, an equal input gets the same random values. */
  readonly digest?: string | undefined;
}

export interface ChartRendering extends TemplateOutput, HelmResult {
  readonly run: HelmRun;
}

interface ChartContext
  extends HelmContext, Pick<RenderContext, 'cache' | 'secrets' | 'partialSchemas'> {
  readonly capabilities: Capabilities;
}

/** If Helm fails, the result has its error and no objects. @throws NotRendered if Helm cannot start. */
export async function renderChart(
  input: ChartInput,
  deployer: Deployer,
  context: ChartContext,
): Promise<ChartRendering> {
  const { capabilities, secrets } = context;
  for (const name of input.prepared.partialSchemas) context.partialSchemas?.add(name);
  const { names } = input.prepared.askedApis;
  const provided = names.filter((api) => capabilities.hasCrd?.(api) === true);
  let result = await runWithApis(provided, input, deployer, context);
  // A chart may refuse a cluster without some CRD, which the user's cluster then has.
  const isRefused = result.error?.includes(deliberateFailure) === true;
  if (isRefused && capabilities.mayHaveOtherCrds === true && provided.length < names.length)
    result = await runWithApis(names, input, deployer, context);

  const { run, stdout, error } = result;
  const templates = new TemplateFiles(input.chart, input.declaration);
  const output = parseTemplateOutput(error === undefined ? stdout : '', templates, input.chart);
  if (error !== undefined) secrets.addQuotedCredentials(listValues(run), error);
  secrets.addObjects(output.documents.map(({ value }) => value).filter(isJsonObject));
  return {
    ...result,
    ...output,
    manifests: output.manifests.map((it) => ({ ...it, helmRun: run })),
  };
}

async function runWithApis(
  customApis: readonly string[],
  input: ChartInput,
  deployer: Deployer,
  context: ChartContext,
): Promise<HelmResult & { readonly run: HelmRun }> {
  const { chart, prepared, values, digest } = input;
  const { readsCapabilities, builtInNames } = prepared.askedApis;
  const served = [...context.capabilities.apiVersions, ...customApis].sort();
  // A template can evaluate a value with `tpl`.
  const asksInValues = values.some(({ content }) => content.includes('.APIVersions'));
  const hidesApis =
    deployers[deployer].asksCluster &&
    (asksInValues || builtInNames.some((it) => !served.includes(it)));
  const discovery = hidesApis ? { ...context.capabilities, apiVersions: served } : undefined;
  const apiFlags = served.length === 0 ? [] : [`--api-versions=${served.join()}`];
  const args = listArguments(input, deployer, context);
  const run = { chart, path: prepared.path, args: [...args, ...apiFlags], values, discovery };
  if (digest === undefined) return { run, ...(await runHelmTemplate(run, context)) };
  const key = digestOf(
    digest,
    String(hidesApis),
    ...(readsCapabilities || asksInValues ? run.args : args),
    ...values.map((it) => it.location ?? it.content),
  );
  const { templates, keptSinceMs } = context.cache;
  const result = await templates.get(
    key,
    () => runHelmTemplate(run, context),
    ({ error }) => error === undefined,
  );
  // Helm reads the files later than the digest does.
  if (keptSinceMs !== undefined && hasChangedSince(chart, keptSinceMs)) templates.delete(key);
  return { run, ...result };
}

/** Each value is joined to its flag, so that none can become a flag itself. */
function listArguments(
  { name, namespace, assignments, flags = [] }: ChartInput,
  deployer: Deployer,
  { capabilities: { kubeVersion = '' } }: ChartContext,
): string[] {
  return [
    name,
    `--namespace=${namespace || 'default'}`,
    ...deployers[deployer].flags,
    ...flags,
    ...(assignments?.set ?? []).map((it) => `--set=${it}`),
    ...(assignments?.setString ?? []).map((it) => `--set-string=${it}`),
    ...(kubeVersion === '' ? [] : [`--kube-version=${kubeVersion}`]),
  ];
}

function listValues({ path, args, values }: HelmRun): SourceField[] {
  const defaults = listChartFiles(path).filter((file) => basename(file) === 'values.yaml');
  const texts = [
    ...defaults.map((file) => readText(join(path, file))),
    ...values.map(({ content }) => decodeText(content)),
    stringifyJson(parseSetFlags(args)),
  ];
  return texts.flatMap((text) => parseFields('', text));
}
