// Determines which command a command line invokes.

const servers: readonly (string | undefined)[] = ['serve', 'apiserver', 'kube-apiserver', 'etcd'];

/** Returns the command name and its arguments. Without a command name, the default is `serve`. */
export function commandOf(argv: readonly string[]): readonly [string, readonly string[]] {
  const [first = '', ...rest] = argv;
  return first === '' || first.startsWith('-') ? ['serve', argv] : [first, rest];
}

export const isServer = (argv: readonly string[]): boolean => servers.includes(commandOf(argv)[0]);
