// Names a chart in a Helm repository or an OCI registry, and the version that a project asks for.
import satisfies from 'semver/functions/satisfies.js';
import { hideUrlSecrets } from '../../../runtime/text/sanitize.ts';
import type { ChartVersion, RemoteChart } from '../model/chart.ts';

/** The message completes "not rendered, because". */
export class ChartUnavailable extends Error {
  /** Whether the repository has answered that it lacks the chart or the version. */
  readonly isUnpublished: boolean;

  constructor(message: string, { isUnpublished = false } = {}) {
    super(message);
    this.isUnpublished = isUnpublished;
  }
}

/** A pull was allowed and has failed, although the chart may exist. */
export class ChartNotPulled extends ChartUnavailable {}

/** To Helm, a shorter version such as `1.2` is a range. */
const exactVersion = /^v?\d+\.\d+\.\d+(-[\w.-]+)?(\+[\w.-]+)?$/;

/** Reads a version or a range, as in Chart.yaml. An empty one means the newest version. */
export function parseVersion(constraint: string): ChartVersion {
  const text = constraint.trim() || '*';
  return { type: exactVersion.test(text) ? 'exact' : 'range', text };
}

/** A tag cannot have a `+`, so Helm pushes the version `2.0.0+b1` as `2.0.0_b1`. */
export function parseTag(tag: string): ChartVersion {
  const version = tag.replace('_', '+');
  return exactVersion.test(version) ? { type: 'exact', text: version } : { type: 'tag', text: tag };
}

/**
 * Helm's ranges are those of npm, except that a comma may separate two conditions, that `!=`
 * excludes a version, that `=>` means `>=`, and that one prerelease in a range admits all.
 * https://github.com/Masterminds/semver#checking-version-constraints
 */
export function isInRange(version: string, range: string): boolean {
  const options = { loose: true, includePrerelease: /\d-\w/.test(range) };
  const exclusion = /!=\s*([^\s,]+)/g;
  const normalized = range.replaceAll('=>', '>=').replaceAll('=<', '<=');
  return normalized.split('||').some((conditions) => {
    const excluded = [...conditions.matchAll(exclusion)].map(([, text = '']) => text);
    const others = conditions.replace(exclusion, '').replaceAll(',', ' ');
    return (
      satisfies(version, others, options) && !excluded.some((it) => satisfies(version, it, options))
    );
  });
}

/** Returns the repository's URL in the form for messages and comparisons. */
export const repositoryUrlOf = ({ repository }: Pick<RemoteChart, 'repository'>): string =>
  hideUrlSecrets(repository).replace(/\/+$/, '');

export const chartUrlOf = (chart: RemoteChart): string => `${repositoryUrlOf(chart)}/${chart.name}`;

/** Such as `web 1.x from https://charts.example.com`. */
export const describeChart = (chart: RemoteChart, version = chart.version.text): string =>
  `${chart.name} ${version} from ${repositoryUrlOf(chart)}`;

/** Splits a URL such as `oci://registry.example.com/charts/web`, which ends with the chart's name. */
export function splitOciUrl(url: string): Pick<RemoteChart, 'repository' | 'name'> {
  const [, repository = url, name = ''] = /^(.*)\/([^/]+)\/*$/.exec(url) ?? [];
  return { repository, name };
}
