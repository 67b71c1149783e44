// Ranks the manual's sections for a question: BM25 with stemming, synonyms and tolerance for typos.

import MiniSearch from "minisearch";
import { stemmer } from "stemmer";
import { PHRASES, STOP_WORDS, SYNONYMS } from "./vocabulary";

export interface Section {
  url: string;
  page: string;
  title: string;
  text: string;
  /** For a table row, the heading above it. */
  parent?: string;
}

export interface Hit extends Section {
  /** The stems that matched. */
  terms: Set<string>;
}

const HITS_MAX = 12;
const EXCERPT_CHARACTERS = 220;
const SYNONYM_WEIGHT = 0.7;
/** Pages for developers, and the changelog, mention most topics without explaining their use. */
const BACKGROUND = /^(internals\/|project\/(?!SECURITY))/;

const stems = new Map<string, string>();

/** The stems of the words in `text`, without stop words. */
export function termsOf(text: string): string[] {
  const joined = PHRASES.reduce((result, [phrase, word]) => result.replace(phrase, word), text);
  const words = joined.toLowerCase().match(/[\p{L}\p{N}]+/gu) ?? [];
  return words.filter((word) => !STOP_WORDS.has(word)).map(stem);
}

function stem(word: string): string {
  // The Porter stemmer knows only American suffixes, and takes "https" for a plural.
  const result =
    stems.get(word) ?? (word === "https" ? word : stemmer(word.replace(/(?<=\w{4})is(?=e|ing|ation)/, "iz")));
  stems.set(word, result);
  return result;
}

const RELATED = new Map(
  Object.entries(SYNONYMS).flatMap(([words, terms]) =>
    termsOf(words).map((word) => [word, termsOf(terms)] as const),
  ),
);

export async function createSearch(sections: Section[]): Promise<(question: string) => Hit[]> {
  const index = new MiniSearch({
    fields: ["title", "page", "parent", "text"],
    tokenize: termsOf,
    searchOptions: {
      tokenize: (term) => [term],
      boost: { title: 1.3, page: 0.7, parent: 0.5 },
      bm25: { k: 1.2, b: 0.4, d: 0 },
    },
  });
  await index.addAllAsync(
    sections.map((section, id) => ({ ...section, id })),
    { chunkSize: 100 },
  );

  return (question) => {
    const matches = [...new Set(termsOf(question))].map((term) => match(index, term));
    const ranked = sections.flatMap((section, id) => {
      const found = matches.flatMap((bySection) => bySection.get(id) ?? []);
      if (found.length === 0) return [];

      const sum = found.reduce((total, { score }) => total + score, 0);
      const score = sum * Math.sqrt(found.length) * weight(section, question);
      return { ...section, score, terms: new Set(found.flatMap(({ terms }) => terms)) };
    });
    return ranked.sort((a, b) => b.score - a.score).slice(0, HITS_MAX);
  };
}

/** Each section's best match for a term or its synonyms. An unknown term is incomplete or misspelt. */
function match(index: MiniSearch, term: string) {
  const synonyms = RELATED.get(term) ?? [];
  let results = index.search(term);
  if (results.length === 0 && synonyms.length === 0)
    results = index.search(term, { prefix: true, fuzzy: 0.25, maxFuzzy: 2 });

  const related = synonyms.flatMap((synonym) => index.search(synonym, { boostTerm: () => SYNONYM_WEIGHT }));
  const bestLast = [...results, ...related].sort((a, b) => a.score - b.score);
  return new Map(bestLast.map((result) => [result.id as number, result]));
}

function weight({ url, title, parent }: Section, question: string): number {
  if (BACKGROUND.test(url)) return 0.5;
  const isExact = title.toLowerCase() === question.trim().toLowerCase();
  if (isExact && (!parent || /[_.A-Z]/.test(title))) return 3;
  // An explanation is more useful than a table row or a list of options.
  return parent || title.startsWith("reelmesh ") ? 0.7 : 1;
}

/** The text from the sentence with the most matching terms. */
export function excerpt({ text, terms }: Hit): string {
  const lines = text.split("\n");
  const counts = lines.map((line) => new Set(termsOf(line).filter((term) => terms.has(term))).size);
  const rest = lines.slice(counts.indexOf(Math.max(...counts))).join(" ");
  return rest.length > EXCERPT_CHARACTERS ? rest.slice(0, EXCERPT_CHARACTERS).replace(/\s+\S*$/, " …") : rest;
}
