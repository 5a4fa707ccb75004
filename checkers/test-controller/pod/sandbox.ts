// Builds the bubblewrap command that gives a controller a Pod's surroundings: its own mounts,
// processes and loopback interface. The rest of the host's files stay visible, and by default
// writable, so this protects against accidents, and not against a hostile program. The programs of
// --pod-program get the same sandbox.
//
// A sandbox starts with an empty root directory, which bubblewrap's arguments fill in order:
// `--dir PATH` creates a directory, and `--bind SOURCE PATH` shows a path of the host there.
// `--dev-bind` also allows devices, and `--dev-bind-try` also tolerates a missing source.
import { existsSync, readdirSync, readlinkSync, realpathSync, type Dirent } from 'node:fs';
import { homedir } from 'node:os';
import { basename, delimiter, dirname, join, posix, resolve } from 'node:path';
import { findProgram } from '../../../runtime/process/programs.ts';
import { Command } from '../../command.ts';
import { fallBackOnError } from '../../fall-back-on-error.ts';

export type Sandbox =
  | { readonly isAvailable: true }
  | { readonly isAvailable: false; readonly reason: string };

export interface Mount {
  readonly source: string;
  readonly target: string;
  readonly isReadOnly: boolean;
}

/**
 * No process outlives frontdesk: --die-with-parent ends bubblewrap when this process exits, and
 * --unshare-pid then ends everything in the sandbox.
 */
const baseCommand = [
  ...['bwrap', '--unshare-user', '--unshare-pid', '--die-with-parent'],
  ...['--cap-drop', 'ALL', '--cap-add', 'CAP_NET_BIND_SERVICE'],
];
/** These start empty, as in a container. They also hold the sockets of the host's services. */
const privateDirectories = ['/tmp', '/run'];
/**
 * Matches /usr, /bin, /sbin, /lib*, /proc, /sys and /dev with all below, /etc itself and
 * /etc/ld.so*.
 */
const systemPaths = /^\/(?:(?:usr|s?bin|lib\w*|proc|sys|dev)(?:\/|$)|etc(?:$|\/ld\.so))/;

export async function probeSandbox(): Promise<Sandbox> {
  const unavailable = (reason: string): Sandbox => ({ isAvailable: false, reason });
  if (process.platform !== 'linux') return unavailable('the sandbox needs Linux');
  const probe = [
    ...baseCommand,
    '--unshare-net',
    '--dev-bind',
    '/',
    '/',
    '--proc',
    '/proc',
    'bwrap',
    '--version',
  ];
  const end = await new Command(probe, { env: process.env, output: { type: 'capture' } }).ended;
  if (end.type === 'not-started')
    return unavailable('bubblewrap is not installed (apt-get install bubblewrap)');
  if (end.exitCode === 0) return { isAvailable: true };
  return unavailable(
    `this system does not let bubblewrap create namespaces (${end.stderr.trim()})`,
  );
}

/** Whether the path is the directory itself, or is below it. */
export const contains = (directory: string, path: string): boolean =>
  `${path}/`.startsWith(posix.join(directory, '/'));

/** Follows the links in the part of the path that exists, such as /var/run. */
function resolveLinks(path: string): string {
  return existsSync(path) ? realpathSync(path) : join(resolveLinks(dirname(path)), basename(path));
}

/**
 * Returns why a volume may not be mounted at `mountPath`, or undefined if it may. A manifest must not
 * change which code runs, as a volume over /usr or inside a directory of PATH could.
 * @param otherUsedPaths Further files and directories from which the command may load code.
 */
export function explainUnmountable(
  mountPath: string,
  command: readonly string[],
  otherUsedPaths: readonly string[] = [],
): string | undefined {
  const target = resolveLinks(posix.resolve('/', mountPath));
  if (privateDirectories.includes(target)) return undefined;
  if (target === '/' || systemPaths.test(target)) return "it would hide the system's own files";
  // A volume could hide a link, or the file to which it leads.
  const usedPaths = [
    ...listPathsUsedBy(command),
    ...otherUsedPaths,
    ...otherUsedPaths.map(resolveLinks),
  ];
  const overlap = usedPaths.find((path) => isAffectedByVolume(path, target));
  return overlap === undefined ? undefined : `it overlaps ${overlap}, which the command uses`;
}

/** Returns the programs that run, and the directories from which they may load more code. */
function listPathsUsedBy(command: readonly string[]): string[] {
  const program = findProgram(command[0] ?? '') ?? process.execPath;
  const searchPaths = (process.env['PATH'] ?? '').split(delimiter).map((path) => resolve(path));
  return [process.cwd(), homedir(), program, process.execPath, ...searchPaths].map(resolveLinks);
}

function isAffectedByVolume(usedPath: string, volumePath: string): boolean {
  // A volume at /opt would hide /opt/bin.
  if (contains(volumePath, usedPath)) return true;
  // Volumes below /, /tmp and /run must stay possible, even if the command starts in one of these.
  if (usedPath === '/' || privateDirectories.includes(usedPath)) return false;
  // A volume at /opt/bin/git would add a program to /opt/bin.
  return contains(usedPath, volumePath);
}

/** A network namespace that exists already, in which a sandbox can start. */
export interface SandboxNetwork {
  /** The words that run a command in the namespace, as root of the user namespace that owns it. */
  readonly enter: readonly string[];
  readonly hostname: string;
  /** The files that configure name resolution, such as /etc/resolv.conf. */
  readonly files: readonly Mount[];
}

export interface SandboxOptions {
  /** In the order in which to mount them. */
  readonly mounts: readonly Mount[];
  /**
   * Texts that may mention paths which the command needs, such as its arguments and variables. The
   * host's entries of /tmp and /run are hidden unless they are mentioned. The command
   * `/tmp/build/manager`, for example, keeps /tmp/build visible.
   */
  readonly mentions: readonly string[];
  /** Default: a new network with only the loopback interface. */
  readonly network?: SandboxNetwork | undefined;
  /** Whether only `mounts` and the directories that the sandbox creates are writable. */
  readonly isHostReadOnly?: boolean;
  /** Default: that of this process. */
  readonly workingDirectory?: string;
}

/** Returns the words that precede a command. Nothing is created or changed outside `mounts`. */
export function sandboxCommand(options: SandboxOptions): string[] {
  const { network, workingDirectory = process.cwd() } = options;
  const mounts = [...options.mounts, ...(network?.files ?? [])];
  const resolved = mounts.map((mount) => ({ ...mount, target: resolveLinks(mount.target) }));
  // A volume at /tmp or /run is mounted earlier, within `rebuildDirectory`. Mounting it with the
  // others would cover the host's entries that must stay visible there, such as /tmp/build.
  const volumes = resolved.filter(({ target }) => !privateDirectories.includes(target));
  return [
    ...(network === undefined ? [...baseCommand, '--unshare-net'] : baseCommandIn(network)),
    ...rebuildDirectory('/', { ...options, mounts: resolved }),
    ...['--proc', '/proc'],
    ...hideKubeconfigs(),
    ...volumes.flatMap(bind),
    // Volumes become read-only last, because a nested volume needs its mount point to be created in
    // the outer one.
    ...volumes.filter(({ isReadOnly }) => isReadOnly).flatMap((it) => ['--remount-ro', it.target]),
    ...['--chdir', workingDirectory, '--'],
  ];
}

/** The command gets this process's user again, in place of the root user of `enter`. */
const baseCommandIn = ({ enter, hostname }: SandboxNetwork): string[] => [
  ...enter,
  ...baseCommand,
  ...['--uid', String(process.getuid?.()), '--gid', String(process.getgid?.())],
  ...['--unshare-uts', '--hostname', hostname],
];

const bind = ({ source, target }: Mount): string[] => ['--bind', source, target];

/** Whether a text has a path or one below it. `/tmp/build2` does not mention `/tmp/build`. */
export function mentionsPath(text: string, path: string): boolean {
  const [, ...textsAfterPath] = text.split(path);
  const continuesName = /^[\w.-]/;
  return textsAfterPath.some((rest) => !continuesName.test(rest));
}

/**
 * Returns the arguments that show a directory of the host in the sandbox. A mount point cannot be
 * created in such a directory without changing the host. So for a volume at /etc/app, the sandbox
 * gets a new /etc, and each entry of the host's /etc is bound into it.
 */
function rebuildDirectory(directory: string, options: SandboxOptions): string[] {
  const startsEmpty = privateDirectories.includes(directory) && directory !== process.cwd();
  const mentions = options.mentions.filter((text) => text.includes(directory));
  const isMentioned = ({ name }: Dirent): boolean =>
    mentions.some((text) => mentionsPath(text, join(directory, name)));
  return readEntries(directory)
    .filter((entry) => !startsEmpty || isMentioned(entry))
    .flatMap((entry) => showEntry(directory, entry, options));
}

/** Returns the arguments that show one file, link or subdirectory of the host in the sandbox. */
function showEntry(directory: string, entry: Dirent, options: SandboxOptions): string[] {
  const path = join(directory, entry.name);
  // The sandbox has its own /proc.
  if (path === '/proc') return [];
  // The host's /dev has writable directories, such as /dev/shm.
  if (path === '/dev' && options.isHostReadOnly === true) return ['--dev', path];
  // A link is created again, except in /tmp. The sandbox's /tmp is kept when the controller restarts,
  // so `--symlink` would find the link of the previous start. There, a link is bound like a file.
  if (entry.isSymbolicLink() && directory !== '/tmp')
    return ['--symlink', readlinkSync(path), path];
  const mount = options.mounts.find(({ target }) => target === path);
  if (privateDirectories.includes(path)) {
    // /tmp or /run is a volume or a new directory, to which the host's mentioned entries are added.
    const createDirectory = mount ? bind(mount) : ['--dir', path];
    return [...createDirectory, ...rebuildDirectory(path, options)];
  }
  // `sandboxCommand` mounts a volume in place of the host's entry.
  if (mount !== undefined) return [];
  const hasMountBelow = options.mounts.some(({ target }) => contains(path, target));
  if (hasMountBelow) return ['--dir', path, ...rebuildDirectory(path, options)];
  return [options.isHostReadOnly === true ? '--ro-bind-try' : '--dev-bind-try', path, path];
}

/** The command could not read an unreadable directory either, so it counts as empty. */
const readEntries = (directory: string) =>
  fallBackOnError([], () => readdirSync(directory, { withFileTypes: true }));

/** Covers the user's kubeconfigs with /dev/null, so that the controller cannot read them. */
function hideKubeconfigs(): string[] {
  const files = [
    join(homedir(), '.kube/config'),
    ...(process.env['KUBECONFIG'] ?? '').split(delimiter),
  ];
  const existing = files
    .filter((path) => path !== '' && existsSync(path))
    .map((it) => realpathSync(it));
  return [...new Set(existing)].flatMap((path) => ['--dev-bind', '/dev/null', path]);
}
