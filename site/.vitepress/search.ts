// Tunes the search. VitePress sends these functions to the browser as source text, so each that runs
// there must contain everything that it uses.
import type { DefaultTheme } from 'vitepress';
import { keywords } from './keywords.ts';

/** Splits at symbols too, as in `--data-dir=DIR`, and drops HTML entities and contractions. */
function tokenize(text: string): string[] {
  return text.split(/&\w+;|n['’]t\b|[^\p{L}\p{N}]/u);
}

/**
 * Drops the words that only make a query a question, expands abbreviations, and removes endings, so
 * that "corruption" matches "corrupted".
 */
function processTerm(term: string): string[] {
  const stopWords =
    /^(?:an?|after|and|are|as|at|be|by|can|do|does|for|from|has|have|how|i|in|is|it|keeps|my|of|on|or|so|that|the|this|to|vs|was|what|when|where|who|why|will|with|you)?$/;
  const abbreviations = new Map([
    ['cert', 'certificate'],
    ['certs', 'certificate'],
    ['config', 'configuration'],
    ['db', 'database'],
    ['dir', 'directory'],
    ['gc', 'garbage collection'],
    ['ha', 'high availability'],
    ['k8s', 'kubernetes'],
    ['ram', 'memory'],
    ['ssl', 'tls'],
  ]);
  const stem = (word: string): string =>
    word
      .replace(/(?<=\w\w)ie[sd]$/, 'y')
      .replace(/(?<=\w\w[^s])s$/, '')
      .replace(/(?<=\w{3})(?:([gnpt])\1(?:ing|ed)|ing|ed|e)$|(?<=\w{4})(?:ion|ly)$/, '$1');
  const word = term.toLowerCase();
  return stopWords.test(word) ? [] : (abbreviations.get(word) ?? word).split(' ').map(stem);
}

/** Ranks by a question's subject, not by the words that most questions have. `term` is a stem. */
function boostTerm(term: string): number {
  const common =
    /^(?:add|all|cannot|cluster|enabl|error|etcd|fail|fil|get|many|need|never|new|no|not|one|only|out|run|server|set|setup|too|unabl|up|use|work)$/;
  return common.test(term) ? 0.25 : 1;
}

/** Ranks the guides above the exercises, the internals and long lists, which mention most words. */
function boostDocument(id: string): number {
  const secondary =
    /\/(?:lessons\/|internals\/source-tour|reference\/(?:cli|differences|try-rules|validate-codes|controller-faults)\.)/;
  return secondary.test(id) ? 0.5 : 1;
}

/** Runs only while the site is built, so it may use an import. */
function extractField(section: Record<string, string>, field: string): string {
  if (field !== 'keywords') return section[field] ?? '';
  return keywords[section['id']?.split('/').at(-1) ?? ''] ?? '';
}

export const searchOptions: DefaultTheme.LocalSearchOptions = {
  miniSearch: {
    options: {
      tokenize,
      processTerm,
      extractField,
      fields: ['keywords', 'title', 'titles', 'text'],
    },
    searchOptions: {
      // Only a long word may have a typo. Otherwise "reset" finds "rest", and 410 finds 400.
      fuzzy: (term) => (term.length > 6 ? 1 : false),
      // Only the last word can be unfinished.
      prefix: (_, index, terms) => index === terms.length - 1,
      // A pasted error is often in a long table, which the default `b` of 0.7 ranks too low.
      bm25: { k: 1.2, b: 0.3, d: 0.5 },
      boostTerm,
      boostDocument,
      boost: { keywords: 7, title: 3, text: 2, titles: 1 },
    },
  },
};
