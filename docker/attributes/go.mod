module attributes

go 1.26.0
