// Lets the site's search take flags, commands and functions as they are typed. The theme passes a query to lunr, which
// reads a leading "-" as "exclude", an inner one as a space, and "name:" as a field.
{
  const [SETUP, QUERY] = [0, 2]; // the theme's SearchMessageType
  const FLAG_OR_COMMAND = /--\w[\w-]*|\bdsn(-\w+)?( [a-z][\w-]*){1,2}/g;
  const QUALIFIED_OR_QUOTED = /\w(::|\.)[a-z_]|"/i;

  /** One word for each flag and command, because lunr cannot search for a phrase: "flag-size", "dsn-bond", "dsn-bond-slash".
   * @param {string} text */
  const namesIn = (text) => (text.match(FLAG_OR_COMMAND) ?? []).flatMap((found) => {
    const words = found.replace(/^--/, "flag ").split(" ");
    return words.slice(1).map((_, i) => words.slice(0, i + 2).join("-"));
  });

  /** The theme and lunr each remove one level of escapes.
   * @param {string} word */
  const escaped = (word) => word.replaceAll("-", "\\\\\\-");

  /** @param {string} typed */
  const toLunr = (typed) => {
    const words = typed.match(/[\p{L}\p{N}_]+(?:(?:-|\.(?=\d))[\p{L}\p{N}_]+)*/gu) ?? [];
    const terms = words.map(escaped);
    if (!typed.match(FLAG_OR_COMMAND) && !typed.match(QUALIFIED_OR_QUOTED)) return terms.join(" ");

    // All words must occur. The last one may be unfinished, so it also matches as a prefix, with less weight.
    const last = terms.pop();
    const names = namesIn(typed).map((name) => `${escaped(name)}^1000000`);
    return last ? [...terms.map((term) => `+${term}`), `+${last}*`, `${last}^1000`, ...names].join(" ") : "";
  };

  /** Ranks `--after` and `dsn table` above the same words in a sentence.
   * @param {{config: {fields: object}, docs: {text: string, code?: string}[]}} index */
  const addCodeField = (index) => {
    index.config.fields = { ...index.config.fields, code: { boost: 10 } };
    for (const section of index.docs) section.code = [...(section.text.match(FLAG_OR_COMMAND) ?? []), ...namesIn(section.text)].join(" ");
  };

  const post = Worker.prototype.postMessage;
  /** @param {{type: number, data: any}} message */
  Worker.prototype.postMessage = function (message) {
    if (message.type === SETUP) addCodeField(message.data);
    post.call(this, message.type === QUERY ? { ...message, data: toLunr(message.data) } : message);
  };
}
