module clock

go 1.26.0
