// Starts `modelcheck lsp`. All that the extension knows of the language comes from there.

const fs = require("fs");
const path = require("path");
const vscode = require("vscode");
const { LanguageClient } = require("vscode-languageclient/node");

let client;

// A check runs what is on disk.
async function executeCommand(command, args, next) {
  const models = vscode.workspace.textDocuments.filter((each) => each.languageId === "modelcheck");
  const unsaved = models.filter((each) => each.isDirty && !each.isUntitled);
  await Promise.all(unsaved.map((each) => each.save()));
  return next(command, args);
}

// The page of a trace opens beside the model, not in a browser.
async function showDocument(params) {
  const file = vscode.Uri.parse(params.uri).fsPath;
  const title = path.basename(file, ".html");
  const panel = vscode.window.createWebviewPanel("modelcheck", title, vscode.ViewColumn.Beside, {
    enableScripts: true,
  });
  panel.webview.html = await fs.promises.readFile(file, "utf8");
  return { success: true };
}

exports.activate = async (context) => {
  const command = vscode.workspace.getConfiguration("modelcheck").get("path");
  const fileEvents = vscode.workspace.createFileSystemWatcher("**/*.model");
  context.subscriptions.push(fileEvents);
  client = new LanguageClient("modelcheck", { command, args: ["lsp"] }, {
    documentSelector: ["file", "untitled"].map((scheme) => ({ scheme, language: "modelcheck" })),
    synchronize: { fileEvents },
    middleware: { executeCommand, window: { showDocument } },
  });
  try {
    await client.start();
  } catch {
    vscode.window.showErrorMessage(
      `Cannot start "${command} lsp". Install modelcheck with the extra lsp, ` +
        "and name the program in the setting modelcheck.path.",
    );
  }
};

exports.deactivate = () => (client?.isRunning() ? client.stop() : undefined);
