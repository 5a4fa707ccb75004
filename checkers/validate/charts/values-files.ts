// Finds the values files with which a chart of the repository is checked. Helm renders the chart
// once with each of them. There are two groups:
//
// - Complete files must have all the values that the chart requires. They are `ci/*-values.yaml`,
//   and the files that the user names with --each-values or with the setting `eachValues`.
// - Partial files may rely on values from elsewhere. They are found by their names beside
//   Chart.yaml, such as `values-prod.yaml`.
//
// The values of HelmReleases and Applications are not collected here.
import { basename, isAbsolute, join } from 'node:path';
import { isIgnoredByGit } from '../../repository/files/find-files.ts';
import { expandPathPattern } from '../../repository/files/path-pattern.ts';
import { leadsOut } from '../../repository/files/root.ts';
import { parseFields, readText } from '../../repository/files/source-files.ts';
import { pathNameOf } from '../../repository/files/working-directory.ts';
import { isFile } from '../../repository/model/project-format.ts';
import type { DeployedResults } from '../deployed/deployed-results.ts';
import type { Survey } from '../host.ts';
import type { Run } from '../prepare-run.ts';
import { realPathOf } from '../survey.ts';

/** The chart-testing tool installs a chart once with each of these files. */
const ciValues = 'ci/*-values.yaml';
/** Matches `values-prod.yaml` and `values.prod.yml`, but not `values.schema.yaml`. */
const partialFileName = /^values[-.](?!schema\.).+\.ya?ml$/;
/** Matches a file that the user is meant to copy and fill in, such as `values.example.yaml`. */
const exampleName = /[-.](?:example|sample|template|tmpl|tpl|dist)\.ya?ml$/;
/** Matches the text of a file that git-crypt, Ansible Vault or SOPS has encrypted. */
const encrypted = /^\0GITCRYPT|^\$ANSIBLE_VAULT|^sops:/m;
/** Matches a line or a value that starts with Go or Jinja template syntax: `host: {{ host }}`. */
const unquotedAction = /(?:^|[:-] ) *\{[{%]/m;
/** Matches a YAML block scalar, such as `config: |` with the indented lines below it. */
const blockScalar = /^( *).*[:-] +[|>][-+\d]*\r?\n(?:\1 .*|\r?\n)*/gm;

export interface ValuesFiles {
  readonly complete: readonly string[];
  readonly partial: readonly string[];
  /** Whether `eachValues` matches a file. */
  readonly hasRequested: boolean;
  /** The `eachValues` patterns from the settings that match a file outside the repository. */
  readonly refusedPatterns: readonly string[];
}

export async function findValuesFiles(
  chart: string,
  { run, results, survey }: { run: Run; results: DeployedResults; survey: Survey },
): Promise<ValuesFiles> {
  // A relative pattern is matched in the chart's directory.
  const listMatches = async (pattern: string): Promise<string[]> =>
    (await expandPathPattern(isAbsolute(pattern) ? pattern : join(chart, pattern))).filter(isFile);
  const isInRepository = (file: string): boolean => !leadsOut(survey.repository.root, file);
  // Only the flag --each-values may name a file outside the repository. Otherwise a pull request
  // could edit the settings file to read any file on the CI machine.
  // `run.bounds.eachValues` is set only if the patterns come from the settings file.
  const isFromFlag = run.bounds?.eachValues === undefined;
  const requested: string[] = [];
  const refusedPatterns: string[] = [];
  for (const pattern of run.settings.eachValues) {
    for (const file of await listMatches(pattern)) {
      results.usedPatterns.add(pattern);
      if (isFromFlag || isInRepository(file)) requested.push(file);
      else refusedPatterns.push(pattern);
    }
  }
  const ciFiles = (await listMatches(ciValues)).filter(isInRepository);
  const complete = [...new Set([...ciFiles, ...requested].map(realPathOf))];
  // A file that a HelmRelease or an Application uses has been checked with that object's values.
  const isCheckedElsewhere = (file: string): boolean =>
    complete.includes(file) || results.usedValues.has(file);
  const partial = (await listMatches('values*'))
    .filter((file) => partialFileName.test(basename(file)) && isInRepository(file))
    .filter((file) => !run.matchesExclude(pathNameOf(file), '.') && isUsable(file))
    .map(realPathOf)
    .filter((file) => !isCheckedElsewhere(file));
  return { complete, partial, hasRequested: requested.length > 0, refusedPatterns };
}

/**
 * Whether a file that is named like a values file can be passed to Helm as it is. A file that Git
 * ignores is left out, because it has one developer's own settings.
 */
const isUsable = (file: string): boolean =>
  !exampleName.test(file) && !needsOtherTool(file) && !isManifest(file) && !isIgnoredByGit(file);

/**
 * Whether another tool must decrypt or render the file before Helm can read it. A file with
 * template syntax counts only if it is not valid YAML as it is.
 */
function needsOtherTool(file: string): boolean {
  const text = readText(file);
  if (encrypted.test(text)) return true;
  // Inside a block scalar, `{{` is ordinary text, as in a Prometheus alert.
  const hasTemplateSyntax = unquotedAction.test(text.replaceAll(blockScalar, ''));
  return hasTemplateSyntax && parseFields(file, text).some(({ document }) => document.error);
}

/**
 * Whether a file has a Kubernetes object. For example, `values-configmap.yaml` may be the ConfigMap
 * from which a HelmRelease takes its values.
 */
function isManifest(file: string): boolean {
  const text = readText(file);
  return [/^apiVersion:/m, /^kind:/m, /^metadata:/m].every((key) => key.test(text));
}
