// Finds the modules that a source or test file refers to, without running it.
import { existsSync, readFileSync } from 'node:fs';
import { join, posix } from 'node:path';

/** Matches what stands between `import` and the path, such as `a, { b, type C } from `. */
const names = /(?:[\w$]+,? )?(?:\{[^}]*\} |\* (?:as [\w$]+ )?)?from /.source;

/** The kinds of references to a module. */
const patterns = {
  /** Matches `import … from 'x'`, `export … from 'x'` and `import 'x'`. */
  static: new RegExp(`^(?:(?:import|export) (?!type )${names}|import )'(.+?)'`, 'gm'),
  dynamic: /\bimport\(\s*'(.+?)'/g,
  type: new RegExp(`^(?:import|export) type ${names}'(.+?)'`, 'gm'),
  /** Matches the path of a module that runs as a worker or as a child process. */
  url: /\bnew URL\('([\w./-]+\.(?:ts|m?js))', import\.meta\.url\)/g,
};

export class ImportGraph {
  #root;
  #kinds;
  /** @type {Map<string, readonly string[]>} */
  #importsByFile = new Map();

  /**
   * @param {string} root The directory to which all paths are relative.
   * @param {readonly (keyof typeof patterns)[]} kinds By default, those that load a module at run time.
   */
  constructor(root, kinds = ['static', 'dynamic', 'url']) {
    this.#root = root;
    this.#kinds = kinds;
  }

  /**
   * Returns the file itself, and the files and packages that it loads directly or indirectly.
   *
   * @param {string} file
   * @param {(module: string) => boolean} shouldFollow Whether the imports of a module count too.
   */
  modulesOf(file, shouldFollow = () => true) {
    const modules = new Set([file]);
    for (const module of modules) {
      if (shouldFollow(module)) for (const each of this.#importsOf(module)) modules.add(each);
    }
    return modules;
  }

  /** @param {string} file */
  #importsOf(file) {
    const imports = this.#importsByFile.get(file) ?? this.#readImports(file);
    this.#importsByFile.set(file, imports);
    return imports;
  }

  /** @param {string} file */
  #readImports(file) {
    if (!/\.(tsx?|mjs)$/.test(file) || !existsSync(join(this.#root, file))) return [];
    const text = readFileSync(join(this.#root, file), 'utf8');
    return this.#kinds.flatMap((kind) =>
      Array.from(text.matchAll(patterns[kind]), ([, name = '']) =>
        kind === 'url' || name.startsWith('.') ? posix.join(file, '..', name) : name,
      ),
    );
  }
}
