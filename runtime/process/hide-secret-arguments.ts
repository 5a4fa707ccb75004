// Keeps the secrets of a command line out of the process list, which every local user can read.
// scripts/start.mjs loads this file before the build, so it must import no other source file.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';

const mask = '***';

/** For each flag, the part of its value that is secret. */
const secretParts = new Map([
  ['join', /.+/s],
  ['token', /.+/s],
  ['password', /.+/s],
  ['user', /(?<=:).+/s],
  ['from-literal', /(?<==).+/s],
]);

const urlPassword = /(?<=:\/\/[^\s/:@]*:)[^\s/]+(?=@)/g;

/** Masks the values of `--flag=VALUE` and `--flag VALUE` that are secret, and passwords in URLs. */
export function maskSecretArguments(args: readonly string[]): readonly string[] {
  return args.map((arg, index) => {
    const [prefix = '', attachedName] = /^--?([\w-]+)=/.exec(arg) ?? [];
    const name = attachedName ?? /^--?([\w-]+)$/.exec(args[index - 1] ?? '')?.[1] ?? '';
    const secret = secretParts.get(name);
    const value = arg.slice(prefix.length);
    return prefix + (secret ? value.replace(secret, mask) : value.replace(urlPassword, mask));
  });
}

/** The rest of the command line stays, so that tools still find the process. `process.argv` is unchanged. */
export function hideSecretArguments(): void {
  const { argv, argv0, execArgv, platform } = process;
  const hasSecret = maskSecretArguments(argv).some((arg, index) => arg !== argv[index]);
  // On Windows, the title is that of the console window, and a command line cannot be changed.
  if (!hasSecret || platform === 'win32') return;
  if (existsSync('/proc/self/cmdline')) hideOnLinux();
  else process.title = maskSecretArguments([argv0, ...execArgv, ...argv.slice(1)]).join(' ');
}

/** A title is cut to the length of the command line, and `process.argv` has a longer, absolute path. */
function hideOnLinux(): void {
  const words = readFileSync('/proc/self/cmdline', 'utf8').split('\0');
  const shortName = readFileSync('/proc/self/comm', 'utf8').trimEnd();
  process.title = maskSecretArguments(words).join(' ').trimEnd();
  try {
    // A title also replaces the name by which `pgrep -x` and systemd's journal know the process.
    writeFileSync('/proc/self/comm', shortName);
  } catch {
    // The file is read-only in some sandboxes, and for a program with capabilities.
  }
}
