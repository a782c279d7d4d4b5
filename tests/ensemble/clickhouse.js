// Runs queries in chDB and prints their results as a JSON list. Arguments: the module, a data directory, a configuration file,
// the queries.
const [modulePath, directory, configuration, ...queries] = process.argv.slice(2);
const { Session } = require(modulePath);

const session = new Session(directory, { connectionArgs: ["--config-file=" + configuration] });
try {
  console.log(JSON.stringify(queries.map((query) => session.query(query, "TSV").trim())));
} finally {
  session.close();
}
