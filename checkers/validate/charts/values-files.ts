// Finds the values files with which a chart is rendered, apart from those that a delivery names.
import { basename, isAbsolute, join } from 'node:path';
import { isIgnoredByGit } from '../../repository/files/find-files.js';
import { expandPathPattern } from '../../repository/files/path-pattern.js';
import { leadsOut } from '../../repository/files/root.js';
import { parseFields, readText } from '../../repository/files/source-files.js';
import { pathNameOf } from '../../repository/files/working-directory.js';
import { isFile } from '../../repository/model/project-format.js';
import type { DeployedResults } from '../deployed/deployed-results.js';
import type { Survey } from '../host.js';
import type { Run } from '../prepare-run.js';
import { realPathOf } from '../survey.js';

/** The chart-testing tool installs a chart once with each of these files. */
const ciValues = 'ci/*-values.yaml';
const partialFileName = /^values[-.](?!schema\.).+\.ya?ml$/;
const exampleName = /[-.](?:example|sample|template|tmpl|tpl|dist)\.ya?ml$/;
const encrypted = /^\0GITCRYPT|^\$ANSIBLE_VAULT|^sops:/m;
const unquotedAction = /(?:^|[:-] ) *\{[{%]/m;
const blockScalar = /^( *).*[:-] +[|>][-+\d]*\r?\n(?:\1 .*|\r?\n)*/gm;

export interface ValuesFiles {
  /** The files of `ci/` and `eachValues`. Each must have all the values that the chart requires. */
  readonly complete: readonly string[];
  /** Files such as `values-prod.yaml`, which may need others. */
  readonly partial: readonly string[];
  /** Whether `eachValues` matches a file. */
  readonly hasRequested: boolean;
  /** The `eachValues` patterns from the settings that match a file outside the repository. */
  readonly refusedPatterns: readonly string[];
}

/** Whether another tool must decrypt or render the file before Helm can read it. */
function needsOtherTool(file: string): boolean {
  const text = readText(file);
  if (encrypted.test(text)) return true;
  return (
    unquotedAction.test(text.replaceAll(blockScalar, '')) &&
    parseFields(file, text).some(({ document }) => document.error)
  );
}

/** A file such as `values-configmap.yaml` may be the object from which Flux takes the values. */
function isManifest(file: string): boolean {
  const text = readText(file);
  return [/^apiVersion:/m, /^kind:/m, /^metadata:/m].every((key) => key.test(text));
}

/**
 * Whether a file can be a case. One that Git ignores is left out, as it has a developer's own
 * settings.
 */
const isUsable = (file: string): boolean =>
  !exampleName.test(file) && !needsOtherTool(file) && !isManifest(file) && !isIgnoredByGit(file);

export async function findValuesFiles(
  chart: string,
  { run, results, survey }: { run: Run; results: DeployedResults; survey: Survey },
): Promise<ValuesFiles> {
  const match = async (pattern: string): Promise<string[]> =>
    (await expandPathPattern(isAbsolute(pattern) ? pattern : join(chart, pattern))).filter(isFile);
  const isInRepository = (file: string): boolean => !leadsOut(survey.repository.root, file);
  // Only a flag may name a file outside the repository, because a pull request can change the
  // settings.
  const isFromFlag = run.bounds?.eachValues === undefined;
  const requested: string[] = [];
  const refusedPatterns: string[] = [];
  for (const pattern of run.settings.eachValues) {
    for (const file of await match(pattern)) {
      results.usedPatterns.add(pattern);
      if (isFromFlag || isInRepository(file)) requested.push(file);
      else refusedPatterns.push(pattern);
    }
  }
  const ciFiles = (await match(ciValues)).filter(isInRepository);
  const complete = [...new Set([...ciFiles, ...requested].map(realPathOf))];
  const partial = (await match('values*'))
    .filter((file) => partialFileName.test(basename(file)) && isInRepository(file))
    .filter((file) => !run.matchesExclude(pathNameOf(file), '.') && isUsable(file))
    .map(realPathOf)
    .filter((file) => !complete.includes(file) && !results.usedValues.has(file));
  return { complete, partial, hasRequested: requested.length > 0, refusedPatterns };
}
