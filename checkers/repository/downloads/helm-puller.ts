// Downloads charts with the user's Helm, which has the credentials of `helm registry login` and
// `helm repo add`. Helm gets a temporary cache, so none of the user's files changes.
import { mkdtemp, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { getString } from '../../../apiserver/apimachinery/field-accessors.ts';
import { isJsonObject, type Json } from '../../../apiserver/apimachinery/kube-object.ts';
import { getOrCompute } from '../../../runtime/collections/collections.ts';
import { shorten } from '../../../runtime/text/shorten.ts';
import { Command } from '../../command.ts';
import { fallBackOnError } from '../../fall-back-on-error.ts';
import type { RemoteChart } from '../model/chart.ts';
import type { DownloadSettings } from './download-options.ts';
import { parseUrlPrefix } from './url-prefix.ts';
import { chartUrlOf, isInRange, repositoryUrlOf } from '../helm/remote-chart.ts';
import compareLoose from 'semver/functions/compare-loose.js';
import { hideUrlSecrets } from '../../../runtime/text/sanitize.ts';

const maxErrorLength = 500;

/** The message has the answer of Helm or of the server. */
export class PullFailure extends Error {
  /** All that Helm has printed to stderr. */
  log = '';
}

/** The repository has answered, and has no such chart or version. */
export class ChartNotFound extends PullFailure {}

/**
 * Helm's errors have no codes. These are its words for an index without the chart, for a registry
 * without the tag or digest, for one without a tag in the range, and for one without the chart.
 */
const notFoundAnswer =
  /not found in \S+ index|: not found$|could not locate a version matching|404: name unknown/i;

const quotedVersionTag = /(?<=")v\d+\.\d+\.\d+[\w.-]*(?=\\?")/g;

/** An entry of `helm repo list`. */
interface UserRepository {
  readonly alias: string;
  readonly url: string;
}

/** A Helm repository whose index has been downloaded, with the variables by which Helm finds it. */
interface Index {
  readonly alias: string;
  readonly env: NodeJS.ProcessEnv;
}

type PullSettings = Pick<DownloadSettings, 'timeoutMs' | 'signal'>;

export class HelmPuller {
  readonly #settings: PullSettings;
  readonly #directory: string;
  #userRepositories: Promise<UserRepository[]> | undefined;
  /** An index can have tens of megabytes, so the charts of one repository share it. */
  readonly #indexes = new Map<string, Promise<Index>>();
  /** The hosts that have not answered in time. Their other charts do not wait again. */
  readonly #silentHosts = new Set<string>();

  /** `directory` is for temporary files. */
  constructor(settings: PullSettings, directory: string) {
    this.#settings = settings;
    this.#directory = directory;
  }

  /** Resolves to a temporary archive. @throws PullFailure */
  async pull(chart: RemoteChart, { usesPlainHttp }: { usesPlainHttp: boolean }): Promise<string> {
    const destination = await mkdtemp(join(this.#directory, 'pull-'));
    const { scheme, host } = parseUrlPrefix(chartUrlOf(chart));
    const pull = ['pull', `--destination=${destination}`];
    if (scheme === 'oci') {
      const plainHttp = usesPlainHttp ? ['--plain-http'] : [];
      await this.#pullFromRegistry(chart, [...pull, ...plainHttp], host);
    } else {
      const { alias, env } = await this.#indexOf(chart, host);
      const version = `--version=${chart.version.text}`;
      await this.#run([...pull, version, '--', `${alias}/${chart.name}`], host, env);
    }
    const [archive = ''] = await readdir(destination);
    return join(destination, archive);
  }

  /**
   * Helm resolves a range without the tags that start with `v`, whereas Flux includes them. No command
   * lists tags, but --debug logs the registry's list.
   */
  async #pullFromRegistry(
    chart: RemoteChart,
    pull: readonly string[],
    host: string,
  ): Promise<void> {
    const { type, text } = chart.version;
    const debug = type === 'range' ? ['--debug'] : [];
    try {
      await this.#run([...pull, ...debug, ...ociArgumentsOf(chart)], host);
    } catch (error) {
      const tags =
        error instanceof PullFailure && type === 'range'
          ? error.log.match(quotedVersionTag)
          : undefined;
      const tag = tags
        ?.filter((it) => isInRange(it, text))
        .sort(compareLoose)
        .at(-1);
      if (tag === undefined) throw error;
      await this.#run([...pull, `${chartUrlOf(chart)}:${tag}`], host);
    }
  }

  /** Resolves to the result of `helm repo list`, which sends no request. */
  listUserRepositories(): Promise<UserRepository[]> {
    this.#userRepositories ??= this.#run(['repo', 'list', '--output=json']).then(
      parseRepositoryList,
      // Helm 3 fails if there are none.
      () => [],
    );
    return this.#userRepositories;
  }

  #indexOf(chart: RemoteChart, host: string): Promise<Index> {
    const url = repositoryUrlOf(chart);
    return getOrCompute(this.#indexes, url, () => this.#downloadIndex(chart, host));
  }

  /** `helm pull --repo URL` would send no password for the index, so this uses an alias. */
  async #downloadIndex(chart: RemoteChart, host: string): Promise<Index> {
    const directory = await mkdtemp(join(this.#directory, 'index-'));
    const cache = { HELM_REPOSITORY_CACHE: directory };
    const known = (await this.listUserRepositories()).find(
      ({ url }) => repositoryUrlOf({ repository: url }) === repositoryUrlOf(chart),
    );
    if (known !== undefined) {
      await this.#run(['repo', 'update', '--', known.alias], host, cache);
      return { alias: known.alias, env: cache };
    }
    const env = { ...cache, HELM_REPOSITORY_CONFIG: join(directory, 'repositories.yaml') };
    const alias = 'repository';
    await this.#run(
      ['repo', 'add', '--allow-deprecated-repos', alias, chart.repository],
      host,
      env,
    );
    return { alias, env };
  }

  /** Resolves to Helm's output. `host` is the server that it contacts. @throws PullFailure */
  async #run(args: readonly string[], host = '', variables: NodeJS.ProcessEnv = {}) {
    const { timeoutMs, signal } = this.#settings;
    const silence = `${host} did not answer within ${timeoutMs / 1000}s (--timeout)`;
    if (this.#silentHosts.has(host)) throw new PullFailure(silence);
    const timeout = AbortSignal.timeout(timeoutMs);
    const end = await new Command(['helm', ...args], {
      env: { ...process.env, HELM_CACHE_HOME: this.#directory, HELM_DEBUG: 'false', ...variables },
      // Helm prefers a local path to a chart of the same name.
      cwd: await mkdtemp(join(this.#directory, 'helm-')),
      output: { type: 'capture' },
      signal: AbortSignal.any([timeout, signal ?? []].flat()),
    }).ended;
    signal?.throwIfAborted();
    if (end.type === 'not-started') throw new PullFailure(`helm ${end.description}`);
    const answer = describeAnswer(end);
    if (end.exitCode === 0 && !failedUpdate.test(end.stdout)) return end.stdout;
    const failure = notFoundAnswer.test(answer)
      ? new ChartNotFound(answer)
      : new PullFailure(answer);
    failure.log = end.stderr;
    if (!timeout.aborted) throw failure;
    this.#silentHosts.add(host);
    throw new PullFailure(silence);
  }
}

function ociArgumentsOf(chart: RemoteChart): string[] {
  const url = chartUrlOf(chart);
  const { type, text } = chart.version;
  if (type === 'digest') return [`${url}@${text}`];
  return type === 'tag' ? [`${url}:${text}`] : [url, `--version=${text}`];
}

/** `helm repo update` prints the server's answer after this line, and Helm 3 then exits with 0. */
const failedUpdate = /^\.\.\.Unable to get an update.*\n(.*)/m;

function describeAnswer(end: { stdout: string; stderr: string; description: string }): string {
  const error =
    failedUpdate.exec(end.stdout)?.[1] ??
    /^Error: (.*?)(?:\n\S+ .*\[debug\]|(?![^]))/ms.exec(end.stderr)?.[1];
  const line = hideUrlSecrets(error ?? `helm ${end.description}`).replace(/\s+/g, ' ');
  // Helm's advice to run `helm repo update` does not apply, because the index is new.
  return shorten(line.replace(/\.? \(try 'helm repo update'\)/, '').trim(), maxErrorLength);
}

function parseRepositoryList(output: string): UserRepository[] {
  // Safe because JSON.parse returns JSON.
  const entries = fallBackOnError([], () => JSON.parse(output) as Json);
  return [entries]
    .flat()
    .filter(isJsonObject)
    .map((entry) => ({ alias: getString(entry, 'name'), url: getString(entry, 'url') }));
}
