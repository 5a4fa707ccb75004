// The server omits apiVersion and kind from the items of a list. They are added here, so that each
// item is a valid manifest.

/** Returns undefined if the document is not a list. */
export function itemsOf(document: object): readonly unknown[] | undefined {
  if (!('items' in document) || !Array.isArray(document.items)) return undefined;
  const kind = itemKindOf(document);
  return document.items.map((item: unknown) =>
    typeof item === 'object' && item !== null ? { ...kind, ...item } : item,
  );
}

function itemKindOf(list: object): object {
  if (!('apiVersion' in list && 'kind' in list && typeof list.kind === 'string')) return {};
  const kind = list.kind.replace(/List$/, '');
  return kind === '' ? {} : { apiVersion: list.apiVersion, kind };
}
