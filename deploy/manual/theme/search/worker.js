// SPDX-License-Identifier: Apache-2.0
// Replaces the search worker of MkDocs, which gives all pages the same weight.
importScripts("lunr.js");

// The first matching row gives a page or section its weight. Weight 0 leaves it out.
const WEIGHTS = [
  [/^(CHANGELOG|internals\/adr\/|reference\/api)/, 0],
  [/^(start|deploy|operate|integrate)\//, 4],
  [/^/, 1],
];
const weightOf = (entry) => WEIGHTS.find(([pattern]) => pattern.test(entry.location))[1];

let entries = [];
let index;

async function load() {
  const { config, docs } = await (await fetch("search_index.json")).json();
  entries = docs.filter(weightOf);
  index = lunr((builder) => {
    builder.field("title");
    builder.field("text");
    entries.forEach((entry, id) => builder.add({ ...entry, id }, { boost: weightOf(entry) }));
  });
  postMessage({ config });
  postMessage({ allowSearch: true });
}

function search(query) {
  // Without this, lunr would read the punctuation of `--dry-run` or `sip:alice` as operators.
  const words = lunr.tokenizer(query).map(lunr.trimmer);
  return index
    .query((terms) => terms.term(words))
    .map(({ ref }) => ({ ...entries[ref], summary: entries[ref].text.slice(0, 200) }));
}

onmessage = ({ data }) => {
  if (data.init) load();
  else if (index) postMessage({ results: search(data.query) });
};
