// Finds problems with the files and the command of a run, as opposed to the resulting objects.
import { readFile } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import { equalJson } from '../../../apiserver/apimachinery/json/json.js';
import { parseApiVersion } from '../../../apiserver/apimachinery/kube-object.js';
import {
  readManifests,
  type SourceManifest,
} from '../../../apiserver/apimachinery/manifest-reader.js';
import { validateDns1123Label } from '../../../apiserver/apimachinery/validation/names.js';
import { findManifestFiles } from '../../../cluster/server/initial-objects/glob.js';
import type { Rule } from '../../../simulation/behaviors/parse.js';
import { containersOf, matchesRule } from '../../../simulation/behaviors/plan.js';
import { isTooLargeForClientSideApply } from '../../../cluster/client/apply-object.js';
import { nameOf, type History } from '../history.js';
import type { TryProblem } from '../problem.js';
import { expandFilename } from '../steps/sources.js';
import { podOf } from './subject.js';
import { formatLabels, suggest } from './suggest.js';

/** `manifests` are those that were accepted, and `namespace` is their default. */
export function* checkManifests(
  manifests: readonly SourceManifest[],
  history: History,
  namespace = 'default',
): Iterable<TryProblem> {
  const seen = new Map<string, SourceManifest>();
  for (const manifest of manifests) {
    const { apiVersion, kind, metadata } = manifest.object;
    const customType = `${kind}.${parseApiVersion(apiVersion).group}`;
    const entry = history
      .named(
        history.list(customType).length > 0 ? customType : kind,
        undefined,
        metadata.name ?? '',
      )
      .find(({ object }) =>
        [undefined, metadata.namespace || namespace].includes(object.metadata.namespace),
      );
    if (entry === undefined) continue;
    const object = nameOf(entry);
    const earlier = seen.get(entry.object.metadata.uid);
    seen.set(entry.object.metadata.uid, manifest);
    if (earlier !== undefined && !equalJson(earlier.object, manifest.object)) {
      const message = `it is defined twice: ${manifest.source} replaces ${earlier.source}`;
      yield { rule: 'duplicate-object', object, message };
    }
    if (isTooLargeForClientSideApply(manifest.object)) {
      const message =
        'it is too large for `kubectl apply`, whose last-applied-configuration annotation is ' +
        'limited to 256 KiB; install it with `kubectl apply --server-side`';
      yield { rule: 'too-large-for-apply', object, message };
    }
  }
}

/** Reports the manifests in subdirectories, which -f reads only with -R. */
export async function checkSubdirectories(
  filename: string,
  history: History,
): Promise<TryProblem[]> {
  const paths = await expandFilename(filename);
  const readFiles = new Set(
    (await findManifestFiles(paths, { recursive: false })).map((file) => resolve(file)),
  );
  const directories = new Set<string>();
  let skipsWorkloads = false;
  // A subdirectory that cannot be read is no reason to fail, because the user did not ask for it.
  for (const file of await findManifestFiles(paths, { recursive: true }).catch(() => [])) {
    if (readFiles.has(resolve(file))) continue;
    const manifests = await readFile(file)
      .then((bytes) => readManifests(bytes, file))
      .catch(() => []);
    if (manifests.length > 0) directories.add(dirname(file));
    skipsWorkloads ||= manifests.some(({ object }) => workloadKind.test(object.kind));
  }
  if (directories.size === 0) return [];
  const hasNoWorkloads = !history.entries.some(
    ({ isUserCreated, type }) => isUserCreated && workloadKind.test(type),
  );
  const message = `the manifests in ${[...directories].join(', ')} were not read; add -R to include subdirectories`;
  return [
    {
      rule: 'skipped-directory',
      severity: hasNoWorkloads && skipsWorkloads ? 'error' : 'warning',
      message,
    },
  ];
}

const workloadKind =
  /^(Pod|Deployment|(Replica|Stateful|Daemon)Set|(Cron)?Job|ReplicationController)$/;

/** A command that only reads may be deliberate. One that sends no request has checked nothing. */
export function nothingCreatedProblem(
  args: readonly string[],
  hasSentRequests: boolean,
): TryProblem {
  const advice =
    !hasSentRequests && /\b(template|kustomize)\b/.test(args.join(' '))
      ? '; if it prints manifests, pipe them to `frontdesk try -f -`'
      : '';
  const outcome = hasSentRequests ? 'created no objects' : 'did not use the cluster';
  const severity = hasSentRequests ? 'warning' : 'error';
  return {
    rule: 'nothing-created',
    severity,
    message: `the command ${outcome}, so no workload was checked${advice}`,
  };
}

export function* checkBehaviorRules(
  rules: readonly Rule[],
  history: History,
): Iterable<TryProblem> {
  const pods = [...history.list('Pod'), ...history.list('CronJob')].flatMap(
    (entry) => podOf(entry) ?? [],
  );
  const containers = pods.flatMap((pod) =>
    containersOf(pod).map(([container]) => ({ pod, container })),
  );
  for (const [index, rule] of rules.entries()) {
    const names = containers
      .filter(({ pod, container }) => matchesRule(rule, pod, container))
      .map(({ container }) => container.name);
    const unknown = rule.behaviors.find(
      ({ container }) => container !== undefined && !names.includes(container),
    )?.container;
    if (names.length > 0 && unknown === undefined) continue;
    const { namespace, image, command, labels } = rule;
    const conditions = Object.entries({ namespace, labels: formatLabels(labels), image, command })
      .flatMap(([field, value]) => (value ? [`${field} "${value}"`] : []))
      .join(', ');
    let problem = 'matched no Pod';
    if (unknown !== undefined && names.length > 0)
      problem = `matched no container named "${unknown}"${suggest(unknown, names, 'there are')}`;
    else if (
      namespace !== undefined &&
      validateDns1123Label(namespace.replaceAll('*', 'a')).length > 0
    )
      problem += `, because "${namespace}" is not a valid namespace name`;
    else {
      const suggestIfAbsent = (value: string, values: string[]) =>
        values.includes(value) ? '' : suggest(value, values);
      problem +=
        suggestIfAbsent(
          namespace ?? '',
          pods.map(({ metadata }) => metadata.namespace ?? ''),
        ) ||
        suggestIfAbsent(
          image ?? '',
          containers.map(({ container }) => container.image ?? ''),
        );
    }
    const message = `behavior rule ${index + 1}${conditions && ` (${conditions})`} ${problem}`;
    yield { rule: 'unused-behavior-rule', message };
  }
}
