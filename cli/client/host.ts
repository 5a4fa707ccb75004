// Everything outside the process that a client command uses. local-host.ts provides it on this
// machine, and the playground's shell provides it in a browser.
import type { Shell } from '../../runtime/shell/shells.ts';
import {
  ApiClient,
  kubectlMaxRetries,
  RequestTimeoutError,
  type ApiRequest,
} from '../../client/api-client.ts';
import type { ClientConfig, ConfigOverrides } from '../../client/transport/kubeconfig-loader.ts';
import type { ManifestInputs } from '../../client/manifests/manifests.ts';
import { RestMapper } from '../../client/rest-mapper.ts';
import type { ClientTransport } from '../../client/transport/transport.ts';
import { describeFailure } from '../../client/describe-failure.ts';
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import type { SourceManifest } from '../../apiserver/apimachinery/manifest-reader.ts';
import type { Diagnostic } from '../../client/diagnostics/diagnostic.ts';
import { renderDiagnostic } from '../../client/diagnostics/render.ts';
import { DiagnosedError, diagnosticsOf } from '../../client/manifests/diagnosed-error.ts';
import type { Screen } from '../output/screen.ts';

export interface ClientHost {
  /** The name by which the client was called. It starts the User-Agent and the field managers. */
  readonly name: 'frontdesk' | 'kubectl';
  readonly stdout: (text: string) => void;
  readonly stderr: (text: string) => void;
  /** Writes bytes to stdout unchanged. The browser's shell carries only text. */
  readonly stdoutBytes?: (bytes: Uint8Array) => void;
  /** Keeps a redirected stdout from git and other users. Call it before printing a Secret. */
  readonly protectStdout?: () => void;
  /** Also receives each error and warning that is printed, so that an editor can mark it. */
  readonly onProblem?: ((severity: 'error' | 'warning', problem: unknown) => void) | undefined;
  /** The terminal, file or pipe behind stdout. */
  readonly screen: Screen;
  /** Describes stderr. A terminal gets an excerpt for each mistake in a manifest. */
  readonly errorScreen?: Screen;
  /** The shell for the instructions that are written to stderr. */
  readonly shell: Shell;
  /** Aborts when the user interrupts the command. A process needs none, because it exits. */
  readonly signal?: AbortSignal;
  readonly manifests: ManifestInputs;
  /** Resolves to the objects that kustomize builds, in the order in which to apply them. */
  readonly renderKustomization: (directory: string) => Promise<readonly SourceManifest[]>;
  readonly readFile: (path: string) => Promise<Uint8Array>;
  /** Resolves to the names of a directory's regular files, or to undefined for any other path. */
  readonly listFiles: (path: string) => Promise<readonly string[] | undefined>;
  readonly kubeconfigs: Kubeconfigs;
  readonly connect: (config: ClientConfig) => Promise<ClientTransport>;
  readonly openEditor: () => Promise<TextEditor>;
  /** Rejects unless the PEM key belongs to the certificate. A browser cannot check that. */
  readonly checkKeyPair?: (certificate: string, key: string) => Promise<void>;
  /** A sentence that says how to start the controllers. */
  readonly controllersAdvice: string;
}

export interface TextEditor {
  /** Resolves to the saved file when the user is done. `title` names the edited object. */
  readonly edit: (text: string, title: string) => Promise<Uint8Array>;
  /** Keeps a text that could not be applied, and resolves to the path of its file. */
  readonly saveDraft: (text: string) => Promise<string>;
}

export interface Kubeconfigs {
  /** The value of $KUBECONFIG, or '' if it is unset. */
  readonly current: string;
  /** Returns the path of ./frontdesk-data/kubeconfig, or '' if there is none. */
  readonly findLocal: () => string;
  /** Without a `path`, it reads the current or the default kubeconfig. */
  readonly read: (path: string | undefined, overrides: ConfigOverrides) => Promise<ClientConfig>;
  /** Resolves to the name of the current context. Rejects if none is set. */
  readonly readCurrentContext: (path: string | undefined) => Promise<string>;
  /** Resolves to the path of the new file. */
  readonly writeTemporary: (config: ClientConfig, contextName: string) => Promise<string>;
  /** Returns the directory that `writeTemporary` created for a file, if it created one. */
  readonly temporaryDirectoryOf: (path: string) => string | undefined;
}

interface TimeoutFlag {
  readonly 'request-timeout'?: number | undefined;
}

export async function createClient(
  host: ClientHost,
  config: ClientConfig,
  flags: TimeoutFlag,
): Promise<ApiClient> {
  return new ApiClient(await host.connect(config), {
    namespace: config.namespace,
    userAgent: `${host.name}/0.1`,
    signal: host.signal,
    requestTimeoutMs: flags['request-timeout'],
    maxRetries: kubectlMaxRetries,
    onRetry: (error) => {
      reportRetry(host, error);
    },
  });
}

/** Tells the user why a command takes longer. */
export function reportRetry(host: ClientHost, error: unknown): void {
  host.stderr(`frontdesk: trying again after a failure: ${describeFailure(error).line}\n`);
}

/** Returns a client of the server that --kubeconfig, --context and --as select. */
export async function connect(
  host: ClientHost,
  flags: ConfigOverrides & TimeoutFlag & { readonly kubeconfig?: string | undefined },
): Promise<ApiClient> {
  return createClient(host, await host.kubeconfigs.read(flags.kubeconfig, flags), flags);
}

/** Returns a mapper for the resource types that the user has typed. */
export const createMapper = (host: ClientHost, client: ApiClient): RestMapper =>
  new RestMapper(client, (text) => {
    reportWarning(host, text);
  });

/** Prints an error, prefixed with the position of the manifest that caused it. */
export function reportError(host: ClientHost, error: unknown, source?: string): void {
  // An interruption ends the command, and is not the error of one object.
  host.signal?.throwIfAborted();
  host.onProblem?.('error', error);
  const prefix = source === undefined ? '' : `${source}: `;
  printProblem(host, `frontdesk: ${prefix}${describeFailure(error).line}`, diagnosticsOf(error));
}

/** Prints why a manifest was rejected, at the fields that caused it. */
export async function reportRejection(
  host: ClientHost,
  error: unknown,
  manifest: SourceManifest,
): Promise<void> {
  reportError(host, await diagnose(error, manifest));
}

/** Adds the fields that caused an error, unless it names them already. */
export async function diagnose(
  error: unknown,
  manifest: SourceManifest,
  live?: KubeObject,
): Promise<DiagnosedError> {
  if (error instanceof DiagnosedError) return error;
  const { describeManifestError } = await import('../../client/manifests/manifest-errors.ts');
  return describeManifestError(error, manifest, live);
}

export function reportWarning(host: ClientHost, text: string, diagnostic?: Diagnostic): void {
  const diagnostics = diagnostic === undefined ? [] : [diagnostic];
  host.onProblem?.('warning', new DiagnosedError(text, diagnostics, {}));
  printProblem(host, `Warning: ${text}`, diagnostics);
}

/** Scripts parse the one line, so only a terminal gets the diagnostics in its place. */
function printProblem(
  { stderr, errorScreen }: ClientHost,
  line: string,
  diagnostics: readonly Diagnostic[],
): void {
  if (diagnostics.length === 0 || errorScreen?.isTerminal !== true) stderr(`${line}\n`);
  else
    for (const diagnostic of diagnostics) stderr(`${renderDiagnostic(diagnostic, errorScreen)}\n`);
}

/** Yields the lines of a watch, and says why it ended. As in kubectl, a timeout is no failure. */
export async function* watchLines(
  host: ClientHost,
  client: ApiClient,
  request: ApiRequest,
): AsyncGenerator<string> {
  try {
    yield* client.lines(request);
    host.stderr('frontdesk: the server ended the watch; it may have stopped\n');
  } catch (error) {
    if (!(error instanceof RequestTimeoutError && error.hasResponse)) throw error;
    host.stderr('frontdesk: --request-timeout ended the watch\n');
  }
}
