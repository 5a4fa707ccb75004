// Tunes the search. VitePress sends these functions to the browser as source text, so each must
// contain everything that it uses.
import type { DefaultTheme } from 'vitepress';

/** Drops the words that only make a query a question, and lets a plural match its singular. */
function processTerm(term: string): string | null {
  const stopWords =
    /^(?:an?|and|are|be|can|do|does|for|how|i|in|is|it|my|of|on|or|so|the|to|vs|what|when|where|who|why)$/;
  const word = term.toLowerCase();
  return stopWords.test(word) ? null : word.replace(/(?<=\w\w[^s])s$/, '');
}

/** Ranks the guides above the exercises and long lists, which mention almost every word. */
function boostDocument(id: string): number {
  return /\/(?:lessons\/|reference\/(?:cli|try-rules)\.|guides\/upgrade-)/.test(id) ? 0.5 : 1;
}

/** Gives a section the words that readers search it by, if its headings lack them. */
function extractField(section: Record<string, string>, field: string): string {
  const keywords: Record<string, string> = {
    'apply-inspect-and-watch.html#apply-inspect-and-watch':
      'quick start quickstart tutorial getting started',
    'back-up-and-restore.html#back-up-and-restore': 'backup',
    'troubleshoot.html#a-request-fails': 'connection refused',
  };
  if (field !== 'keywords') return section[field] ?? '';
  return keywords[section['id']?.split('/').at(-1) ?? ''] ?? '';
}

export const searchOptions: DefaultTheme.LocalSearchOptions = {
  miniSearch: {
    options: { processTerm, extractField, fields: ['keywords', 'title', 'titles', 'text'] },
    // With the default fuzziness, a search for the status 410 also finds 10 and 400.
    searchOptions: {
      fuzzy: 0.15,
      boostDocument,
      boost: { keywords: 20, title: 4, text: 2, titles: 1 },
    },
  },
};
