// The theme's only worker is that of the search. This class starts it from the text that offline_search.py has written, and adjusts the queries.
window.Worker = class extends Worker {
  constructor() {
    // lunr would split a key such as log-retain-bytes into three words.
    super(URL.createObjectURL(new Blob([searchWorkerSource, "\nlunr.QueryLexer.termSeparator = /\\s+/;"])));
  }

  // The theme searches for prefixes. Without the boost of the whole word, it would rank "fully" above "full" in a search for "full".
  postMessage(message) {
    if (typeof message.data !== "string") return super.postMessage(message);
    const words = message.data.match(/\w([\w.-]*\w)?/g) ?? [];
    super.postMessage({ ...message, data: words.map((word) => `${word}^10 ${word}`).join(" ") });
  }
};
