autocmd BufNewFile,BufRead *.model setlocal filetype=modelcheck commentstring=#\ %s expandtab shiftwidth=2
