// A Flux or Argo CD object delivers something that `try` could not render, and so did not check.
import { workloadKinds } from '../../snapshot/pods.ts';
import type { Entry } from '../../snapshot/snapshot.ts';
import type { Rule } from '../rule.ts';

/** Every repository that `flux bootstrap` has set up has the Deployments of Flux itself. */
const isPartOfFlux = ({ object }: Entry): boolean =>
  object.metadata.labels?.['app.kubernetes.io/part-of'] === 'flux';

export const sourceNotRenderedRule: Rule<{ readonly needsDownload: boolean }> = {
  name: 'source-not-rendered',
  severity: 'warning',
  summary: 'A chart, a remote base, or what a Flux or Argo CD object delivers, was not checked.',
  example:
    'A HelmRelease has a remote chart. It is an error if the repository lacks that version, or if no workload is left to check.',
  fix: 'Pass `--download` or `--download-from`.',
  checks: {
    *end(snapshot, { notRendered, projectStartMs, assumesBaseWorks = false, asksForCharts }) {
      const hasWorkloads = snapshot.entries
        .filter(({ isUserCreated, createdAtMs }) => isUserCreated && createdAtMs >= projectStartMs)
        .some((entry) => workloadKinds.includes(entry.type) && !isPartOfFlux(entry));
      for (const omission of notRendered) {
        const {
          object,
          reason,
          needsDownload = false,
          isCertain = false,
          isUnchanged = false,
          isPartOfChange = assumesBaseWorks,
          source,
        } = omission;
        const message = `it was not rendered, because ${reason}`;
        const severity =
          isCertain || (needsDownload && !hasWorkloads && !isPartOfChange) ? 'error' : 'warning';
        yield {
          object,
          source,
          message,
          severity,
          needsDownload,
          group: message,
          isInOldVersion: isUnchanged,
          isUnrequested: !asksForCharts,
        };
      }
    },
  },
  assumptions: [
    {
      name: 'unrendered-source-works',
      summary: 'A source that no download would render, such as a suspended one, is correct.',
      explain: ({ needsDownload }) => !needsDownload && 'what it delivers is correct',
    },
  ],
};

/** installers/helm.ts reports it. */
export const chartNotRefreshedRule: Rule = {
  name: 'chart-not-refreshed',
  severity: 'warning',
  summary: 'A range of versions was resolved from the cache. It is always a note.',
  example: 'The version is `1.x`, and the repository does not answer.',
  fix: 'Run it again, or name an exact version.',
  assumptions: [
    {
      name: 'cached-chart-is-newest',
      summary: 'A repository that could not be reached has no newer chart in the range.',
      explain: () => 'it has no newer version',
    },
  ],
};
