// Installs, upgrades and uninstalls a chart with the user's Helm, version 3 or 4. It does not pass
// --wait, because Helm 4 would wait for custom resources whose operators do not run here.
import { mkdtemp, readdir, readFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { isJsonObject } from '../../../apiserver/apimachinery/kube-object.js';
import { readDocuments, readManifests } from '../../../apiserver/apimachinery/manifest-reader.js';
import { shellQuote } from '../../../apiserver/apimachinery/shell-quote.js';
import { openClient } from '../../../cluster/client/http-transport.js';
import { Command } from '../../command.js';
import { isRead, isUserRequest } from '../history.js';
import type { TrySettings } from '../options.js';
import type { Trial } from '../trial.js';
import { commandEnvironment, drive } from './drive.js';
import { chartPathOf, isArchive } from './sources.js';
import { provideStandIns } from './stand-ins.js';
import type { Project, StepResult } from './step.js';

const maxErrorLength = 1500;

/** Raises the last number of the leading `MAJOR.MINOR.PATCH`, as from `v1.4.9-rc1` to `v1.4.10-rc1`. */
export const raiseVersion = (version: string): string =>
  version.replace(
    /^(v?(?:\d+\.){0,2})(\d+)(?![\da-z])/,
    (_, head: string, last: string) => `${head}${BigInt(last) + 1n}`,
  );

const flags = (name: string, list: string | readonly string[] = []): string[] =>
  [list].flat().map((value) => `--${name}=${value}`);

/** `temporary` is a directory for the copies. Nothing is written to the chart. */
export async function loadChart(
  path: string,
  settings: TrySettings,
  temporary: string,
): Promise<Project> {
  const source = chartPathOf(path);
  const directory = isArchive(source) ? await unpack(source, temporary) : resolve(source);
  const file = join(directory, 'Chart.yaml');
  const metadata = readDocuments(await readFile(file), file)[0]?.value;
  const field = (name: string): string => {
    const value = isJsonObject(metadata) ? metadata[name] : undefined;
    return typeof value === 'string' || typeof value === 'number' ? String(value) : '';
  };
  const isValidRelease = /^[a-z][a-z\d-]{0,51}[a-z\d]$/.test(field('name'));
  const { releaseName = isValidRelease ? field('name') : 'release' } = settings;
  const release = new Release(releaseName, source, temporary);
  const values = [...flags('values', settings.values), ...flags('set', settings.set)];
  const upgradeValues = [
    ...values,
    ...flags('values', settings.upgradeValues),
    ...flags('set', settings.upgradeSet),
  ];

  let copy = directory;
  const upgradeToCopy = async (trial: Trial, appVersion: string): Promise<StepResult> => {
    const destination = await mkdtemp(join(temporary, 'copy-'));
    const versions = [`--version=${raiseVersion(field('version'))}`, `--app-version=${appVersion}`];
    const packaged = await release.run(trial, [
      'package',
      directory,
      ...versions,
      '-d',
      destination,
    ]);
    if (!packaged.ok) return packaged;
    copy = join(destination, (await readdir(destination))[0] ?? '');
    return release.deploy(trial, 'upgrade', [copy, ...upgradeValues]);
  };
  return {
    releaseName,
    isRepeatable: true,
    install: (trial) => release.deploy(trial, 'install', [directory, ...values]),
    upgrade: (trial) => release.deploy(trial, 'upgrade', [copy, ...upgradeValues]),
    upgradeSelf: async (trial) => {
      const { requests } = trial.cluster.recorder;
      const start = requests.length;
      const [appVersion, raised] = [field('appVersion'), raiseVersion(field('appVersion'))];
      const result = await upgradeToCopy(trial, raised);
      const hasWritten = requests
        .slice(start)
        .filter(isUserRequest)
        .some((it) => !isRead(it));
      if (result.ok || hasWritten || raised === appVersion) return result;
      // The templates may accept only the application versions that they know.
      const retried = await upgradeToCopy(trial, appVersion);
      if (retried.ok)
        trial.notChecked.push(`a new appVersion, because the chart rejects ${raised}`);
      return retried;
    },
    uninstall: (trial) => release.run(trial, ['uninstall', releaseName]),
  };
}

async function unpack(archive: string, temporary: string): Promise<string> {
  const cwd = await mkdtemp(join(temporary, 'chart-'));
  const args = ['tar', '-xzf', resolve(archive), '--strip-components=1'];
  const end = await new Command(args, { env: process.env, cwd, output: { type: 'capture' } }).ended;
  const isUnpacked = end.type === 'exited' && end.exitCode === 0;
  if (isUnpacked && (await readdir(cwd)).includes('Chart.yaml')) return cwd;
  const reason = isUnpacked ? 'it has no Chart.yaml' : `tar ${end.description}`;
  throw new Error(`${archive} is not a chart archive: ${reason}`);
}

class Release {
  readonly #name: string;
  /** The chart as the user has named it. */
  readonly #source: string;
  readonly #temporary: string;

  constructor(name: string, source: string, temporary: string) {
    this.#name = name;
    this.#source = source;
    this.#temporary = temporary;
  }

  /** If the first attempt fails for lack of a CRD or a Namespace, it provides them and tries again. */
  async deploy(
    trial: Trial,
    verb: 'install' | 'upgrade',
    args: readonly string[],
  ): Promise<StepResult> {
    let result = await this.run(trial, [verb, this.#name, ...args]);
    while (!result.ok && (await provideStandIns(trial, await this.#render(trial, verb, args)))) {
      const replace = verb === 'install' ? ['--replace'] : [];
      result = await this.run(trial, [verb, this.#name, ...args, ...replace]);
    }
    return result;
  }

  async run(trial: Trial, args: readonly string[]): Promise<StepResult> {
    const { exitCode, stderr, isStuck } = await this.#helm(trial, args);
    if (exitCode === 0) return { ok: true };
    const failed = `helm ${args[0] ?? ''} failed`;
    if (isStuck) return { ok: false, errors: [`${failed}: what it waited for could never happen`] };
    // Helm's log lines come before its error.
    const text = stderr.slice(Math.max(0, stderr.search(/^Error: /m))).replace(/^Error: /, '');
    const source = shellQuote(this.#source);
    let advice = '';
    if (text.includes('missing in charts/')) advice = `\nrun: helm dependency build ${source}`;
    else if (/templates\/|values don't meet/.test(text))
      advice = `\nto see the templates, run: helm template ${source} --debug`;
    return { ok: false, errors: [`${failed}: ${text.trim().slice(0, maxErrorLength)}${advice}`] };
  }

  /** Returns the chart's objects, with its hooks and CRDs, or none if it cannot be rendered. */
  async #render(trial: Trial, verb: 'install' | 'upgrade', args: readonly string[]) {
    const client = await openClient(trial.kubeconfigPath);
    const version = await client.json({ path: '/version' }).finally(() => {
      client.close();
    });
    // Safe because the version endpoint has this field.
    const { gitVersion } = version as { gitVersion: string };
    const apiVersions = trial.cluster
      .resources()
      .filter(({ isCustom }) => isCustom === true)
      .flatMap((it) => [`${it.group}/${it.version}`, `${it.group}/${it.version}/${it.kind}`]);
    const { stdout } = await this.#helm(trial, [
      ...['template', this.#name, ...args, '--include-crds', '--skip-tests'],
      `--kube-version=${gitVersion}`,
      `--is-upgrade=${verb === 'upgrade'}`,
      ...[...new Set(apiVersions)].map((each) => `--api-versions=${each}`),
    ]);
    try {
      return readManifests(Buffer.from(stdout), this.#source).map(({ object }) => object);
    } catch {
      // The error of the failed attempt already describes an invalid manifest.
      return [];
    }
  }

  async #helm(trial: Trial, args: readonly string[]) {
    const env = {
      ...commandEnvironment(trial),
      HELM_NAMESPACE: trial.settings.namespace ?? 'default',
      HELM_CACHE_HOME: this.#temporary,
      HELM_DEBUG: 'false',
      HELM_QPS: '1000',
      HELM_BURST_LIMIT: '1000',
    };
    const output = { type: 'capture' } as const;
    const { end, isStuck } = await drive(trial, ['helm', ...args], { env, output });
    if (end.type === 'exited') return { ...end, isStuck };
    const reason = end.isMissing ? 'is not on PATH' : end.description;
    throw new Error(
      `${this.#source} is a chart, but helm ${reason}; see https://helm.sh/docs/intro/install/`,
    );
  }
}
