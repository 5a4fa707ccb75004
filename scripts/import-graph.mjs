// Finds the modules that a source or test file loads at run time, without running it.
import { existsSync, readFileSync } from 'node:fs';
import { join, posix } from 'node:path';

/** Matches `import … from 'x'`, `export … from 'x'`, `import 'x'` and `import('x')`. */
const importPattern =
  /(?:^(?:import|export) (?!type )[\w\s,*{}]+ from |^import |\bimport\(\s*)'(.+?)'/gm;
/** Matches the path of a module that runs as a worker or as a child process. */
const moduleUrlPattern = /\bnew URL\('([\w./-]+\.m?js)', import\.meta\.url\)/g;

export class ImportGraph {
  #root;
  /** @type {Map<string, readonly string[]>} */
  #importsByFile = new Map();

  /** @param {string} root The directory to which all paths are relative. */
  constructor(root) {
    this.#root = root;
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
    const imports = [...text.matchAll(importPattern)].map(([, name = '']) =>
      name.startsWith('.') ? this.#resolve(file, name) : name,
    );
    const urls = [...text.matchAll(moduleUrlPattern)].map(([, name = '']) =>
      this.#resolve(file, name),
    );
    return [...imports, ...urls];
  }

  /**
   * An import names the transpiled file, and this returns its source.
   *
   * @param {string} importer
   * @param {string} name
   */
  #resolve(importer, name) {
    const source = posix.join(importer, '..', name.replace(/\.js$/, '.ts'));
    return existsSync(join(this.#root, `${source}x`)) ? `${source}x` : source;
  }
}
