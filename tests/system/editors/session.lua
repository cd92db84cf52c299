-- What a user does in Neovim with leader.model. What they see is written to seen.json.

local seen = {}

local function wait(what, holds)
  assert(vim.wait(120000, holds, 10), "in vain: " .. what)
end

local function go(text)
  vim.fn.cursor(1, 1)
  assert(vim.fn.search("\\V" .. text) > 0, text)
end

local function session()
  vim.cmd("syntax on | edit leader.model")
  wait("the server", function() return vim.lsp.get_clients({ bufnr = 0 })[1] ~= nil end)

  go("suspect(n in Node)")
  vim.api.nvim_set_current_line("fault suspect(n in Nod)  # é")
  wait("a diagnostic", function() return vim.diagnostic.get(0)[1] ~= nil end)
  local found = vim.diagnostic.get(0)[1]
  seen.diagnostic = { found.code, vim.fn.getline(found.lnum + 1):sub(found.col + 1, found.end_col) }
  vim.api.nvim_set_current_line("fault   suspect(n in Node)")
  wait("no diagnostic", function() return vim.diagnostic.get(0)[1] == nil end)

  vim.lsp.buf.format({ timeout_ms = 120000 })
  go("fault")
  seen.formatted = vim.api.nvim_get_current_line()

  go("leads(a)")
  local line = vim.fn.line(".")
  vim.lsp.buf.definition()
  wait("the definition", function() return vim.fn.line(".") ~= line end)
  vim.lsp.buf.rename("rules")
  wait("the new name", function() return vim.fn.search("rules(b)", "n") > 0 end)
  seen.renamed = vim.api.nvim_get_current_line():match("^let %w+")

  local function ask(method)
    local client = vim.lsp.get_clients()[1]
    local params = vim.lsp.util.make_position_params(0, client.offset_encoding)
    return client:request_sync("textDocument/" .. method, params, 120000, vim.fn.bufnr()).result
  end
  seen.hover = ask("hover").contents.value
  go("fence := t")
  seen.completion = vim.tbl_map(function(item) return item.label end, ask("completion"))

  seen.colours = {}
  for row, text in ipairs(vim.fn.readfile("leader.model")) do
    for column in text:gmatch("()%f[%w_]") do
      local group = vim.fn.synIDattr(vim.fn.synID(row, column, 0), "name")
      table.insert(seen.colours, { row, column, group })
    end
    if text:match("^stops") then break end
  end

  vim.cmd("write")
  vim.lsp.handlers["window/showMessage"] = function(_, said) seen.verdict = said.message end
  go("check fenced")
  vim.lsp.buf.code_action({ apply = true })
  wait("the verdict", function() return seen.verdict ~= nil end)
  vim.lsp.get_clients()[1]:stop()
  wait("the end", function() return table.concat(vim.fn.readfile("asked")):find('"exit"') ~= nil end)
end

local ok, problem = pcall(session)
seen.problem = not ok and problem or nil
vim.fn.writefile({ vim.json.encode(seen) }, "seen.json")
vim.cmd("qall!")
